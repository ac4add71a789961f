using System.Text;
using Paxos.Node.Http;
using Paxos.Protocol.Registers;

namespace Paxos.Node.Tests.Http;

public sealed class TransactionFormsTests
{
    private readonly List<string> warnings = [];

    [Theory]
    [InlineData("value", "open done true 1000 OPEN worker01 notReady jobs/new 3600 10ms k8sprod1 isOK", true)]
    [InlineData("value", "b3Blbg== YWJj /wD+ x9Qk 5pel5pys", false)]
    [InlineData("base64", "open 1000", false)]
    public void Base64_is_decoded_and_only_a_word_in_the_field_value_gets_a_warning(string field, string texts, bool warns)
    {
        foreach (var text in texts.Split(' '))
        {
            var put = (RegisterCommand.Put)Parse($"{{'then':[{{'op':'put','key':'k','{field}':'{text}'}}]}}").Then[0];
            Assert.Equal(Convert.FromBase64String(text), put.Value.Bytes.ToArray());
            Assert.Equal((text, warns), (text, warnings.Exists(warning => warning.Contains($"'{text}'"))));
        }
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
    [InlineData("{'if':[{'key':'k','value':'YWJj','base64':'YWJj'}]}", "if[0]: Give only one")]
    [InlineData("{'then':{'op':'get' 'key':'a'}}", "Expected either ','")]
    public void Any_other_form_is_refused_with_its_field(string json, string says) =>
        Assert.Contains(says, Assert.Throws<ArgumentException>(() => Parse(json)).Message);

    private RegisterCommand.Transaction Parse(string json) =>
        TransactionDocument.Parse(Encoding.UTF8.GetBytes(json.Replace('\'', '"')), warnings.Add).ToCommand();
}
