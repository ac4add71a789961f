using Paxos.Node.Hosting;

namespace Paxos.Node.Tests.NodeSettings;

public sealed class EnvironmentSettingsTests
{
    private static readonly Dictionary<string, string> Needed = new()
    {
        ["PAXOS__NODE"] = "a",
        ["PAXOS__MEMBERS"] = "a=10.0.0.1:1,B_2=10.0.0.2:2,c=10.0.0.3:3",
        ["PAXOS__DATA_DIR"] = "else\\where \"here\"",
        ["PAXOS__INSECURE"] = "[nodes, http]",
    };

    [Fact]
    public void They_are_enough_to_start_a_node()
    {
        var node = Compose(new(Needed) { ["PAXOS__ELECTION__TIMEOUT"] = "400ms", ["AKKA__REMOTE__DOT_NETTY__TCP__HOSTNAME"] = "0.0.0.0", ["PAXOS_TOKEN"] = "x" });

        Assert.Equal("B_2, a, c", string.Join(", ", node.Settings.Members.Keys));
        Assert.Equal("else\\where \"here\"", node.Settings.DataDirectory);
        Assert.Equal(["nodes", "http"], node.Settings.InsecurePorts);
        Assert.Equal("400ms", node.Akka.GetString("paxos.election.timeout"));
        Assert.Equal("0.0.0.0", node.Akka.GetString("akka.remote.dot-netty.tcp.hostname"));
    }

    [Fact]
    public void They_override_the_file_and_the_options_override_them()
    {
        using var directory = new TemporaryDirectory();
        var file = directory["file"];
        File.WriteAllText(file, """
            paxos {
              node = "x"
              cluster = "of-file"
              data-dir = "of-file"
              members.x.address = "10.0.0.9:9"
            }
            """);

        var settings = Compose(Needed, new NodeOptions { ConfigFile = file, Data = "of-options" }).Settings;

        Assert.Equal("of-file", settings.Cluster);
        Assert.Equal("a", settings.Node.ToString());
        Assert.Equal(3, settings.Members.Count);
        Assert.Equal("of-options", settings.DataDirectory);
    }

    [Theory]
    [InlineData("PAXOS__DATA_DRI", "x", "PAXOS__DATA_DRI: there is no setting 'paxos.data-dri'. Did you mean 'data-dir'?")]
    [InlineData("PAXOS__ELECTION__TIMOUT", "x", "PAXOS__ELECTION__TIMOUT: there is no setting 'paxos.election.timout'. Did you mean 'timeout'?")]
    [InlineData("AKKA__REMOTE__DOT_NETY__TCP__PORT", "x", "there is no setting 'akka.remote.dot-nety.tcp.port'. Did you mean 'dot-netty'?")]
    [InlineData("PAXOS__MEMBERS", "a=10.0.0.1", "PAXOS__MEMBERS a: '10.0.0.1' is no HOST:PORT")]
    [InlineData("PAXOS__INSECURE", "[nodes", "PAXOS__INSECURE:1: the '[' of paxos.insecure is never closed")]
    [InlineData("PAXOS__BOOTSTRAP", "maybe", "paxos.bootstrap is neither on nor off")]
    [InlineData("PAXOS__LOG_FORMAT", "xml", "paxos.log-format is 'xml'. Use text or json")]
    public void A_mistake_gets_a_clear_error(string name, string value, string error)
    {
        var refused = Assert.Throws<UsageException>(() => Compose(new(Needed) { [name] = value }));
        Assert.Contains(error, refused.Message);
    }

    private static NodeConfiguration Compose(Dictionary<string, string> variables, NodeOptions? options = null) =>
        NodeConfiguration.Compose((options ?? new NodeOptions()) with { Environment = EnvironmentSettings.Read(variables) });
}
