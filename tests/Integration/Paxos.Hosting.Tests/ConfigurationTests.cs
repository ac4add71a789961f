using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors.Exceptions;

namespace Paxos.Hosting.Tests;

public sealed class ConfigurationTests
{
    private readonly AkkaConfigurationBuilder akka = new(new ServiceCollection(), "orders");

    [Fact]
    public void A_section_gives_the_options_and_code_overrides_it()
    {
        var section = Section("paxos:node=a", "Paxos:Members:B_2=host:1", "Paxos:Journal=segments", "Paxos:Healing:Voters=5");
        var config = akka.WithPaxos(section, options => options.Node = "B_2").Configuration.Value.GetConfig("paxos");
        Assert.Equal("B_2", config.GetString("node"));
        Assert.Equal("host:1", config.GetString("members.B_2.address"));
        Assert.Equal("paxos.segment-journal", config.GetString("journal-plugin"));
        Assert.Equal(5, config.GetInt("healing.voters"));
    }

    [Theory]
    [InlineData("", true, null)]
    [InlineData("votes", false, "votes")]
    public void A_database_needs_only_its_provider_and_its_connection(string table, bool hasOwnTable, string? named)
    {
        const string Connection = """Host=db;Password='a\b"${c}#ü'""";
        var section = Section(
            "Paxos:Database:Provider=PostgreSQL.15", $"Paxos:Database:ConnectionString={Connection}", $"Paxos:Database:Table={table}");

        var config = akka.WithPaxos(section).Configuration.Value;

        var plugin = config.GetConfig(config.GetString("paxos.journal-plugin"));
        Assert.Equal(("PostgreSQL.15", Connection), (plugin.GetString("provider-name"), plugin.GetString("connection-string")));
        Assert.Equal((hasOwnTable, named), (plugin.GetBoolean("own-table"), plugin.GetString("default.journal.table-name")));
    }

    [Fact]
    public void A_user_vouches_for_the_storage_with_an_option_of_the_database()
    {
        var section = Section(
            "Paxos:Database:Provider=PostgreSQL.15", "Paxos:Database:ConnectionString=Host=db", "Paxos:Database:TrustStorage=true");

        Assert.True(akka.WithPaxos(section).Configuration.Value.GetBoolean("paxos.journal.trust-storage"));
    }

    [Theory]
    [InlineData("Paxos:Database:Provider=", "has no Provider")]
    [InlineData("Paxos:Database:ConnectionString= ", "has no ConnectionString")]
    [InlineData("Paxos:Database:Table=app.votes", "Database.Table is 'app.votes'")]
    [InlineData("Paxos:Database:Connection=x", "'Paxos:Database:Connection' is unknown")]
    [InlineData("Paxos:Database:PasswordProvider=x", "'Paxos:Database:PasswordProvider' is unknown")]
    [InlineData("Paxos:Journal=Segments", "Remove one of them")]
    public void A_mistake_in_the_database_is_reported_with_its_option(string entry, string says)
    {
        var section = Section("Paxos:Database:Provider=PostgreSQL.15", "Paxos:Database:ConnectionString=Host=db", entry);

        Assert.Contains(says, Assert.Throws<PaxosConfigurationException>(() => akka.WithPaxos(section)).Message);
    }

    [Theory]
    [InlineData("Paxso:Node=a", "no section 'Paxos'")]
    [InlineData("Paxos:Boostrap=true", "'Paxos:Boostrap' is unknown. Did you mean 'Bootstrap'?")]
    [InlineData("Paxos:Healing:Voter=3", "'Paxos:Healing:Voter' is unknown. Did you mean 'Voters'?")]
    [InlineData("Paxos:Healing=true", "needs a section")]
    [InlineData("Paxos:Members=host:1", "has 'host:1'. Write each member once")]
    [InlineData("Paxos:Members=a=host:1,a=host:2", "has 'a=host:2'. Write each member once")]
    [InlineData("Paxos:Members:a:Address=host:1", "'Paxos:Members:a' is a section")]
    [InlineData("Paxos:OperationTimeout=10", "00:00:10")]
    [InlineData("Paxos:OperationTimeout=00:30", "'Paxos:OperationTimeout' is '00:30'")]
    [InlineData("Paxos:OperationTimeout=1:00:00:00", "'Paxos:OperationTimeout' is '1:00:00:00'")]
    [InlineData("Paxos:OperationTimeout=1.5:00:00", "'Paxos:OperationTimeout' is '1.5:00:00'")]
    [InlineData("Paxos:OperationTimeout=00:00:90", "here 00:01:30")]
    [InlineData("Paxos:OperationTimeout=30s", "here 00:00:30")]
    [InlineData("Paxos:Healing:EvictAfter=24:00:00", "here 1.00:00:00")]
    [InlineData("Paxos:Journal=segment", "Use Sql or Segments")]
    [InlineData("Paxos:Bootstrap=maybe", "Paxos:Bootstrap")]
    public void A_mistake_is_reported_with_its_key(string entry, string says) =>
        Assert.Contains(says, Assert.Throws<PaxosConfigurationException>(() => akka.WithPaxos(Section(entry))).Message);

    [Theory]
    [InlineData("0:0:1.5", 1.5)]
    [InlineData("23:59:59", 86_399)]
    [InlineData("1.00:00:00", 86_400)]
    public void A_duration_with_one_meaning_is_bound(string text, double seconds) => Assert.Equal(
        TimeSpan.FromSeconds(seconds),
        akka.WithPaxosClient(Section($"Paxos:OperationTimeout={text}")).Configuration.Value.GetTimeSpan("paxos.client.operation-timeout"));

    [Fact]
    public void A_client_reports_a_misspelled_key_too() => Assert.Contains(
        "Did you mean 'Contacts'?",
        Assert.Throws<PaxosConfigurationException>(() => akka.WithPaxosClient(Section("Paxos:Contact:0=host:1"))).Message);

    // Each argument after the first is one source, and a later source overrides an earlier one.
    [Theory]
    [InlineData("a:1 b:1", "=a:1, b:1,")]
    [InlineData("dev:1", "=a:1,b:1", "=dev:1")]
    [InlineData("dev:1", ":0=a:1 :1=b:1", "=dev:1")]
    [InlineData("dev:1", "=a:1,b:1", ":0=dev:1")]
    [InlineData("dev:1", ":0=a:1 :1=b:1", "=c:1,d:1", ":0=dev:1")]
    [InlineData("", ":0=a:1 :1=b:1", "=")]
    [InlineData("dev:1", ":0=a:1 :1=b:1", ":0=dev:1")]
    [InlineData("dev:1", ":0=a:1 :1=b:1", ":1=dev:1")]
    public void The_last_source_gives_the_whole_list(string contacts, params string[] sources)
    {
        var all = new ConfigurationBuilder();
        foreach (var source in sources)
            all.AddCommandLine([.. (source[0] == ':' ? source.Split(' ') : [source]).Select(entry => $"Paxos:Contacts{entry}")]);

        var config = akka.WithPaxosClient(all.Build().GetSection("Paxos")).Configuration.Value;

        Assert.Equal(contacts, string.Join(' ', config.GetStringList("paxos.client.contacts")));
    }

    [Fact]
    public void A_text_and_a_list_in_one_source_are_refused() => Assert.Contains(
        "'Paxos:Founders' is both a text and a list",
        Assert.Throws<PaxosConfigurationException>(() => akka.WithPaxos(Section("Paxos:Founders=a,b", "Paxos:Founders:0=c"))).Message);

    [Fact]
    public void Init_is_refused_from_a_file_and_taken_from_an_argument()
    {
        var file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, """{ "Paxos": { "Init": true } }""");
            var section = new ConfigurationBuilder().AddJsonFile(file).Build().GetSection("Paxos");
            var refusal = Assert.Throws<PaxosConfigurationException>(() => akka.WithPaxos(section));
            Assert.Contains("'Paxos:Init' is in the file", refusal.Message);

            File.WriteAllText(file, """{ "Paxos": { "Init": false } }""");
            section = new ConfigurationBuilder().AddJsonFile(file).AddCommandLine(["Paxos:Init=true"]).Build().GetSection("Paxos");
            Assert.True(akka.WithPaxos(section).Configuration.Value.GetBoolean("paxos.init"));
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData("Members=b=dev:1, c=dev:2")]
    [InlineData("Members:b=dev:1", "Members:c=dev:2")]
    public void The_last_source_gives_all_members(params string[] last)
    {
        var all = new ConfigurationBuilder().AddCommandLine(["Members:a=host:1"]).AddCommandLine(last);

        var members = akka.WithPaxos(all.Build()).Configuration.Value.GetConfig("paxos.members");

        Assert.Equal(["b", "c"], members.Root.GetObject().Items.Keys);
        Assert.Equal("dev:2", members.GetString("c.address"));
    }

    private static IConfigurationSection Section(params string[] entries) =>
        new ConfigurationBuilder().AddCommandLine(entries).Build().GetSection("Paxos");
}
