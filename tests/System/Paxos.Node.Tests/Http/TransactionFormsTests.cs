using System.Text;
using Paxos.Protocol.Registers;

namespace Paxos.Node.Tests.Http;

public sealed class TransactionFormsTests
{
    [Fact]
    public void Bytes_come_from_the_field_base64() => Assert.Equal(
        Convert.FromBase64String("open"),
        ((RegisterCommand.Put)Parse("{'then':[{'op':'put','key':'k','base64':'open'}]}").Then[0]).Value.Bytes.ToArray());

    [Theory]
    [InlineData("bench/")]
    [InlineData("shop/")]
    public void The_field_value_is_refused_whatever_the_keys_are(string prefix)
    {
        var json = "{'if':[{'key':'@1','exists':true},{'key':'@2','exists':true}],"
            + "'then':[{'op':'put','key':'@1','value':'test'},{'op':'put','key':'@2','value':'test'}]}";

        var refusal = Assert.Throws<ArgumentException>(() => Parse(json.Replace("@", prefix, StringComparison.Ordinal)));

        Assert.Contains("then[0].value: Use the field text", refusal.Message);
    }

    [Theory]
    [InlineData("{'then':[@]}", "{},", 690_000, "more than 10000")]
    [InlineData("{'else':[@]}", "{'op':'get','key':1},", 70_000, "more than 10000")]
    [InlineData("{'if':[@],'then':[@]}", "{'key':'k'},", 5001, "more than 10000")]
    [InlineData("{'then':[{'ttl':[@]}]}", "0,", 900_000, "nested")]
    [InlineData("{'then':[{@}]}", "'key':1,", 200_000, "too many fields")]
    [InlineData("{'then':{@}}", "'key':1,", 200_000, "too many fields")]
    [InlineData("{@}", "'if':[],", 200_000, "too many fields")]
    [InlineData("[@]", "0,", 900_000, "must be an object")]
    public void A_transaction_with_too_many_parts_is_refused_before_it_is_built(string json, string part, int count, string says)
    {
        var body = BodyOf(json.Replace("@", string.Concat(Enumerable.Repeat(part, count)), StringComparison.Ordinal));
        var before = GC.GetAllocatedBytesForCurrentThread();

        var refusal = Assert.Throws<ArgumentException>(() => TransactionDocument.Parse(body));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
        Assert.Contains(says, refusal.Message);
    }

    [Theory]
    [InlineData("{'if':null,'then':[{'op':'delete','key':'k'}]}", "if")]
    [InlineData("{'if':[{'key':'k','exists':true,'version':null}]}", "version")]
    [InlineData("{'if':[{'key':'k','exists':true,'text':null}]}", "text")]
    [InlineData("{'if':[{'key':'k','version':1,'relation':null}]}", "relation")]
    [InlineData("{'then':[{'op':'delete','key':'k','fence':null}]}", "fence")]
    [InlineData("{'else':{'op':'delete','key':'k','Fence': /* unset */ null}}", "Fence")]
    [InlineData("{'then':[{'op':'put','key':'k','text':'','session':null}]}", "session")]
    [InlineData("{'then':[{'op':'put','key':'k','text':'','ttl':null}]}", "ttl")]
    public void A_guard_that_is_null_is_refused(string json, string field) =>
        Assert.Contains($"'{field}' of the transaction is null", Assert.Throws<ArgumentException>(() => Parse(json)).Message);

    [Fact]
    public void A_null_that_lifts_no_guard_counts_as_absent() =>
        Assert.Single(Parse("{'then':[{'op':'put','key':'k','text':'a','base64':null}],'else':null}").Then);

    [Fact]
    public void Both_branches_may_have_the_largest_length()
    {
        var steps = string.Join(',', Enumerable.Range(0, 9999).Select(i => $"{{'op':'get','key':'{i}'}}"));
        Assert.Null(Parse($"{{'if':[{{'key':'k','exists':true}}],'then':[{steps}],'else':[{steps}]}}").Problem);
    }

    [Theory]
    [InlineData("{'@':[]}")]
    [InlineData("{'then':[{'@':1}]}")]
    [InlineData("{'then':[{'key':1,'@':1}]}")]
    [InlineData("{'then':[{'op':'@','key':'k'}]}")]
    [InlineData("{'then':[{'op':'put','key':'k','text':'','ttl':'@'}]}")]
    [InlineData("{'if':[{'key':'k','version':1,'relation':'@'}]}")]
    [InlineData("{'then':t@}")]
    public void An_error_quotes_only_the_start_of_a_long_field(string json)
    {
        var longer = json.Replace("@", new string('x', 1_000_000), StringComparison.Ordinal);
        var refusal = Assert.Throws<ArgumentException>(() => Parse(longer));
        Assert.InRange(refusal.Message.Length, 1, 400);
    }

    [Fact]
    public void Forms_with_one_meaning_work() => Assert.Equal(
        Parse("{'if':[{'key':'7','exists':false}],'then':[{'op':'put','key':'a','text':'5'},{'op':'put','key':'b','text':'true'}]}"),
        Parse("{'if':{'key':7,'exists':'no'},'then':[{'op':'SET','key':'a','text':5},{'op':'put','key':'b','text':true},]}"));

    [Theory]
    [InlineData("{'then':[{'op':'put','key':'k','value':1000}]}", "$.then[0].value")]
    [InlineData("{'then':[{'op':'put','key':'k','text':{}}]}", "$.then[0].text")]
    [InlineData("{'then':{'op':'put','key':'k','text':'v','fencing_token':3}}", "$.then[0].fencing_token")]
    [InlineData("{'if':[{'key':'k','exists':''}]}", "$.if[0].exists")]
    [InlineData("{'if':[{'key':'k','value':'YWJj'}]}", "if[0].value: Use the field text")]
    [InlineData("{'then':[{'op':'put','key':'k','value':'open'}]}", "then[0].value: Use the field text")]
    [InlineData("{'then':{'op':'get' 'key':'a'}}", "Expected either ','")]
    public void Any_other_form_is_refused_with_its_field(string json, string says) =>
        Assert.Contains(says, Assert.Throws<ArgumentException>(() => Parse(json)).Message);

    private static byte[] BodyOf(string json) => Encoding.UTF8.GetBytes(json.Replace('\'', '"'));

    private static RegisterCommand.Transaction Parse(string json) => TransactionDocument.Parse(BodyOf(json)).ToCommand();
}
