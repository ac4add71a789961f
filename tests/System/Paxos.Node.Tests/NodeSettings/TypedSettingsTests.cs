using System.Text;
using Paxos.Actors.Storage;
using Paxos.Node.Hosting;
using Paxos.Protocol;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.NodeSettings;

/// <summary>Variables, options and files as people write them.</summary>
public sealed class TypedSettingsTests : IDisposable
{
    private const string Members = "paxos.members.a.address = \"127.0.0.1:4053\"";

    private readonly TemporaryDirectory root = new();

    private string NodeFile => root["node.conf"];

    public void Dispose() => root.Dispose();

    [Theory]
    [InlineData("Paxos__DataDir", "x")]
    [InlineData("Paxos__DataDirectory", "x")]
    [InlineData("paxos__data_dir", "'x'")]
    [InlineData("PAXOS__DATA-DIR", "x\r")]
    [InlineData("PAXOS__DATADIR", "\"x\"\r")]
    [InlineData("Paxos:DataDir", "x")]
    public void A_variable_may_have_any_ordinary_form(string name, string value)
    {
        var node = Compose("", (name, value));

        Assert.Equal("x", node.Settings.DataDirectory);
        Assert.Empty(node.InputWarnings);
    }

    [Fact]
    public void Lists_members_and_switches_of_Akka_may_be_in_variables()
    {
        var node = Compose(
            "",
            ("PAXOS__INSECURE", "\"Nodes, http\""),
            ("Paxos__HttpHosts__1", "y"),
            ("Paxos__HttpHosts__0", "x"),
            ("Paxos__Members__B_2", "[::1]:4054"),
            ("PAXOS__MEMBERS__C__ADDRESS", "127.0.0.1:4055"),
            ("PAXOS__MEMBERS__C__ROLES", "learner"),
            ("Akka__Remote__DotNetty__Tcp__TcpNodelay", "False"));

        Assert.Equal(["nodes", "http"], node.Settings.InsecurePorts);
        Assert.Equal(["x", "y"], node.Settings.HttpHosts);
        Assert.Equal("B_2 All, a All, c Learner", string.Join(", ", node.Settings.Members.Values.Select(member => $"{member.Id} {member.Roles}")));
        Assert.False(node.Akka.GetBoolean("akka.remote.dot-netty.tcp.tcp-nodelay", true));
    }

    [Theory]
    [InlineData("PAXOS_DATA_DIR", "Did you mean PAXOS__DATA_DIR?")]
    [InlineData("PAXOS_ELECTION_TIMOUT", "Did you mean PAXOS__ELECTION__TIMEOUT?")]
    [InlineData("PAXSO__NODE", "Did you mean PAXOS__NODE?")]
    [InlineData("PAXOS_PROTOCOL", "Did you mean PAXOS__PROTOCOL?")]
    [InlineData("PAXOS_ID", "Did you mean PAXOS__NODE?")]
    [InlineData("PAXOS_CERTIFICATE", "A node takes --certificate.")]
    [InlineData("Paxos__DataDri", "Did you mean 'data-dir'?")]
    [InlineData("Paxos__Members__A", "paxos.members has A and a")]
    public void A_variable_that_is_probably_a_mistake_is_warned_of(string name, string warning) =>
        Assert.Contains(warning, Assert.Single(Compose("", (name, "127.0.0.1:1")).InputWarnings));

    [Fact]
    public void Variables_of_clients_and_Kubernetes_are_left_alone()
    {
        var names = "TOKEN TOKEN_FILE ENDPOINTS LOCK_NAME LOCK_TOKEN SERVICE_HOST SERVICE_PORT PORT PORT_8080_TCP JOURNAL BIN SEEDS";
        Assert.Empty(Compose("", [.. names.Split(' ').Select(name => ($"PAXOS_{name}", "x"))]).InputWarnings);
    }

    [Fact]
    public void Two_spellings_with_different_values_are_reported()
    {
        var node = Compose("", ("PAXOS__DATA_DIR", "x"), ("Paxos__DataDir", "y"));

        Assert.Equal("x", node.Settings.DataDirectory);
        Assert.Contains("PAXOS__DATA_DIR and Paxos__DataDir", Assert.Single(node.InputWarnings));
        Assert.Contains("different values", Assert.Throws<UsageException>(() => Compose("", ("paxos__data_dir", "x"), ("Paxos__DataDir", "y"))).Message);
    }

    [Theory]
    [InlineData("Paxos__DataDir", "PAXOS__DATA_DIR")]
    [InlineData("Paxos__Cluster", "PAXOS__CLUSTER")]
    public void A_variable_in_the_spelling_of_dotnet_that_would_leave_an_existing_node_stops_the_start(string name, string standard)
    {
        var data = root["data"];
        DataDirectory.Open(data, "paxos", new NodeId("a"), bootstrap: true).Dispose();

        var refusal = Assert.Throws<UsageException>(() => Compose("", (name, "other")));

        Assert.Contains($"To start that node, remove {name}. If you mean the other one, write {standard} instead.", refusal.Message);
        Assert.Equal(data, Compose("").Settings.DataDirectory);
        var other = Compose("", (standard, "other")).Settings;
        Assert.Contains("other", (string[])[other.DataDirectory, other.Cluster]);
    }

    [Fact]
    public void A_wrong_value_stops_the_start_in_any_spelling() =>
        Assert.Contains("paxos.insecure", Assert.Throws<UsageException>(() => Compose("", ("Paxos__Insecure", "127.0.0.1:1"))).Message);

    [Fact]
    public void The_order_to_found_is_refused_in_a_file_but_not_in_a_variable()
    {
        Assert.Contains("remove paxos.init", Assert.Throws<UsageException>(() => Compose("paxos.init = on")).Message);
        Assert.True(Compose("paxos.init = off", ("PAXOS__INIT", "true")).Settings.Init);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(13)]
    public void Log_rules_below_the_oldest_stop_the_start(int rules) => Assert.Contains(
        "Remove the setting on all nodes, or set 14 to keep a way back to 0.6.0",
        Assert.Throws<UsageException>(() => Compose($"paxos.log.newest-rules = {rules}")).Message);

    [Fact]
    public void A_literal_directory_that_holds_a_node_needs_its_full_path()
    {
        var literal = $"'{Guid.NewGuid():N}'";
        DataDirectory.Open(literal, "paxos", new NodeId("a"), bootstrap: true).Dispose();
        try
        {
            var full = Path.GetFullPath(literal);

            Assert.Contains($"write {full}, or", Assert.Throws<UsageException>(() => Compose("", ("PAXOS__DATA_DIR", literal))).Message);
            Assert.Equal(full, Compose("", ("PAXOS__DATA_DIR", full)).Settings.DataDirectory);
        }
        finally
        {
            Directory.Delete(literal, recursive: true);
        }
    }

    [Theory]
    [InlineData("paxos.segment-journal")]
    [InlineData("paxos.sqlite-journal")]
    [InlineData("paxos.journal")]
    [Trait("Tier", "ci")]
    public async Task The_name_of_the_data_directory_may_have_the_separators_of_a_connection_string(string journal)
    {
        var data = Path.Combine(root.Path, OperatingSystem.IsWindows() ? "a;Mode='b" : "a;Mode='b\"c");

        await using var cluster = await PaxosCluster.StartAsync(
            nodes: 1, settings: $"paxos.data-dir = {PluginSection.Quoted(data)}\npaxos.journal-plugin = \"{journal}\"\npaxos.silent-after = 2sec");

        Assert.Equal("x", await cluster["a"].DecideAsync("name", "x"));
    }

    [Theory]
    [InlineData("http://127.0.0.1:9", "http://127.0.0.1:9")]
    [InlineData("HTTP://127.0.0.1:9/", "http://127.0.0.1:9")]
    [InlineData("HTTPS://127.0.0.1:9/", "https://127.0.0.1:9")]
    public void The_HTTP_option_may_be_a_URL(string http, string url)
    {
        var tls = new TlsFiles("a.pem", "authority.pem").ToHocon();
        var options = new NodeOptions { Id = "a", Data = "d", Members = "a=127.0.0.1:1", Http = http, LogFormat = "JSON", Tls = tls };

        var node = NodeConfiguration.Compose(options);

        Assert.Equal((url, url, "json"), (node.HttpUrl, node.Akka.GetString("paxos.http-address"), node.Akka.GetString("paxos.log-format")));
    }

    [Theory]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-16", "\r\n")]
    [InlineData("utf-8", "\r")]
    public void A_file_may_have_a_byte_order_mark_and_any_line_ends(string encoding, string end)
    {
        File.WriteAllText(NodeFile, $"# comment{end}paxos.node = a{end}{Members}{end}", Encoding.GetEncoding(encoding));

        Assert.Equal(new NodeId("a"), NodeConfiguration.Compose(new NodeOptions { ConfigFile = NodeFile }).Settings.Node);
    }

    [Theory]
    [InlineData(@"paxos.data-dir = ""C:\temp\new""", "a backslash begins an escape")]
    [InlineData(@"paxos.data-dir = ""C:\users\data""", "a backslash begins an escape")]
    [InlineData("paxos.address = “h:1”", "only straight double quotes")]
    [InlineData("paxos.operationTimeout = 1s", "Did you mean 'operation-timeout'?")]
    public void A_mistake_in_a_file_gets_its_cause(string line, string cause) =>
        Assert.Contains(cause, Assert.Throws<UsageException>(() => Compose(line)).Message);

    private NodeConfiguration Compose(string line, params (string Name, string Value)[] variables)
    {
        File.WriteAllText(NodeFile, $"paxos.node = a\n{Members}\npaxos.data-dir = {PluginSection.Quoted(root["data"])}\n{line}");
        return NodeConfiguration.Compose(new NodeOptions { ConfigFile = NodeFile, Environment = EnvironmentSettings.Read(variables.ToDictionary()) });
    }
}
