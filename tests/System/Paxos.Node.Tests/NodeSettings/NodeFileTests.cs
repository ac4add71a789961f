using Paxos.Node.Hosting;
using Paxos.Protocol;

namespace Paxos.Node.Tests.NodeSettings;

public sealed class NodeFileTests : IDisposable
{
    private const string Good = """
        paxos {
          node = "a"
          data-dir = "data"
          members {
            a {
              address = "127.0.0.1:4053"
            }
            b {
              address = "127.0.0.1:4054"
            }
            c {
              address = "127.0.0.1:4055"
            }
          }
        }
        """;

    private readonly string path = Path.GetTempFileName();

    public void Dispose() => File.Delete(path);

    [Theory]
    [InlineData("  node = \"a\"", "  node \"a\"", ":2: 'node a' has no '='")]
    [InlineData("  node = \"a\"", "  node = \"a", ":2: a '\"' is never closed")]
    [InlineData("  node = \"a\"", "  node =", ":2: paxos.node has no value")]
    [InlineData("  node = \"a\"", "  node", ":2: 'node' has no value")]
    [InlineData("  node = \"a\"", "  = \"a\"", ":2: a setting without a name")]
    [InlineData("  node = \"a\"", "  node = a:b", ":2: the value of paxos.node contains a ':'")]
    [InlineData("  node = \"a\"", "  node = \"a\" bootstrap = on", ":2: there is more text after the value of paxos.node. Write one setting per line")]
    [InlineData("  node = \"a\"", "  node = a bootstrap = on", ":2: the value of paxos.node contains a '='")]
    [InlineData("  node = \"a\"", "  node = \"a\"\n  roles = [\"x\"\n", ":3: the '[' of paxos.roles is never closed")]
    [InlineData("  node = \"a\"", "  include \"other.conf\"", ":2: include is not supported")]
    [InlineData("  node = \"a\"", "}", ":15: this '}' closes nothing")]
    [InlineData("  members {", "  members { {", ":4: a setting without a name")]
    [InlineData("    c {", "    c {\n      x {", ":16: the '{' of line 1 (paxos) is never closed: add a '}'")]
    [InlineData("  node = \"a\"", "  node = ${NODE}", ":2: paxos.node refers to ${NODE}, which is not a setting", "set PAXOS__NODE.")]
    [InlineData("  node = \"a\"", "  node = a\n  node = ${?NODE}", ":3: paxos.node has an unsupported substitution", "set PAXOS__NODE.")]
    [InlineData("  node = \"a\"", "  node = ${NODE:-a}", ":2: paxos.node has an unsupported substitution")]
    [InlineData("  node = \"a\"", "  node = ${ paxos.data-dir }", ":2: paxos.node has an unsupported substitution")]
    [InlineData("  node = \"a\"", "  node = ${paxos.data-dir", ":2: the '${' in the value of paxos.node is never closed")]
    [InlineData("paxos {", "akka.remote.retry-gate-closed-for = 5\npaxos {", "akka.remote.retry-gate-closed-for is 5, without a unit")]
    [InlineData("  node = \"a\"", "  node = $NODE", ":2: the value of paxos.node has a '$'", "no variable")]
    [InlineData("  node = \"a\"", "  node = ${paxos.data-dir}\"x\"", "as in ${base}/data")]
    [InlineData("  node = \"a\"", "  node = \"x\"${paxos.data-dir}", "as in ${base}/data")]
    [InlineData("  node = \"a\"", "  node = a\n  node = ${paxos.node}x", ":3: paxos.node has a circular substitution")]
    [InlineData("  node = \"a\"", "  node = ${paxos.cluster}\n  cluster = ${paxos.node}", "has a circular substitution")]
    [InlineData("  node = \"a\"", "  node = a\n  http-hosts = [${?HOST}]", ":3: paxos.http-hosts has an unsupported substitution")]
    [InlineData("  node = \"a\"", "  node = a\n  http-hosts = [*.example.com]", ":3: the value of paxos.http-hosts contains a '*'")]
    [InlineData("paxos {", "x.window = 1\npaxos {\n  log = ${x}\n  log.page-bytes = 9", ":3: paxos.log is a substitution, but")]
    [InlineData("paxos {", "x.window = 1\npaxos {\n  log { page-bytes = 9 }\n  log = ${x}", ":4: paxos.log is a substitution, but")]
    [InlineData("paxos {", "x.window = 1\ny.page-bytes = 9\npaxos {\n  log = ${x} ${y}", ":4: paxos.log joins a section or a list")]
    [InlineData("paxos {", "x = [a]\npaxos {\n  http-hosts = b ${x}", ":3: paxos.http-hosts joins a section or a list")]
    [InlineData("paxos {", "x.windw = 1\npaxos {\n  log = ${x}", "no setting 'paxos.log.windw'. Did you mean 'window'?")]
    [InlineData("  node = \"a\"", "  node = a\n  log.idempotency-keep = 3600", "paxos.log.idempotency-keep is 3600, without a unit")]
    [InlineData("    c {", "    a {", ":11: the member 'a' is there twice (first on line 5)")]
    [InlineData("    c {", "    \"c d\" {", ":11: 'c d': a name cannot contain spaces")]
    [InlineData("data-dir", "data-dri", ":3: there is no setting 'paxos.data-dri'. Did you mean 'data-dir'?")]
    [InlineData("127.0.0.1:4055", "127.0.0.1:4054", "gives the address 127.0.0.1:4054 to b and c")]
    [InlineData("address = \"127.0.0.1:4055\"", "adress = \"127.0.0.1:4055\"", ":12: there is no setting 'paxos.members.c.adress'. Did you mean 'address'?")]
    [InlineData("node = \"a\"", "node = \"d\"", "paxos.node is 'd', which is not one of paxos.members")]
    [InlineData("127.0.0.1:4053", "127.0.0.1", "paxos.members.a.address: '127.0.0.1' is no HOST:PORT")]
    [InlineData("node = \"a\"", "node = \"a\"\n  operation-timeout = soon", "paxos.operation-timeout is not a duration")]
    [InlineData("node = \"a\"", "node = \"a\"\n  operation-timeout = [5s]", "paxos.operation-timeout is not a duration")]
    [InlineData("node = \"a\"", "node = \"a\"\n  operation-timeout = 99999999d", "paxos.operation-timeout is not a duration")]
    [InlineData("node = \"a\"", "node = \"a\"\n  log.window = []", "paxos.log.window is not a whole number")]
    [InlineData("node = \"a\"", "node = \"a\"\n  bootstrap = maybe", "paxos.bootstrap is neither on nor off")]
    [InlineData("node = \"a\"", "node = \"a\"\n  log = 5", "paxos.log is not a section")]
    [InlineData("node = \"a\"", "node = \"a\"\n  http-hosts = [\"http://x:80\"]", "paxos.http-hosts has 'http://x:80', which is not a host name")]
    [InlineData("\"data\"", "\"\"", "paxos.data-dir is empty")]
    [InlineData("\"data\"", "[data]", "paxos.data-dir is not a text")]
    [InlineData("paxos {", "paxso {", "there is no section paxos { }")]
    public void A_mistake_is_told_with_file_and_line(string right, string wrong, params string[] says)
    {
        Assert.Contains(right, Good);
        File.WriteAllText(path, Good.Replace(right, wrong));

        var refused = Assert.Throws<UsageException>(() => NodeConfiguration.Compose(new NodeOptions { ConfigFile = path }));

        Assert.StartsWith(path, refused.Message);
        Assert.All(says, words => Assert.Contains(words, refused.Message));
    }

    [Fact]
    public void A_file_that_is_not_UTF_8_is_refused()
    {
        File.WriteAllBytes(path, [0x70, 0xFF, 0xFE]);

        var refused = Assert.Throws<UsageException>(() => NodeConfiguration.Compose(new NodeOptions { ConfigFile = path }));

        Assert.Contains("not UTF-8", refused.Message);
    }

    [Fact]
    public void Comments_lists_json_and_substitutions_are_understood()
    {
        File.WriteAllText(path, """
            # above
            { "base" : "/var/lib", "paxos" : {
                "node" : "a",   // beside
                "data-dir" : ${base}
                "members" : { "a" : { "address" : "127.0.0.1:4053", "roles" : ["proposer", "acceptor",
                  "learner"] } }
            } }
            """);

        var node = NodeConfiguration.Compose(new NodeOptions { ConfigFile = path });

        Assert.Equal(new NodeId("a"), node.Settings.Node);
        Assert.Equal("/var/lib", node.Settings.DataDirectory);
        Assert.Equal(new HostPort("127.0.0.1", 4053), node.Remoting);
    }

    [Fact]
    public void Options_override_a_file_in_JSON_form()
    {
        File.WriteAllText(path, $"{{ {Good} }} # the end");

        Assert.Equal("other", NodeConfiguration.Compose(new NodeOptions { ConfigFile = path, Data = "other" }).Settings.DataDirectory);
    }

    [Fact]
    public void Substitutions_of_texts_lists_and_sections_work_until_a_variable_reaches_into_one()
    {
        File.WriteAllText(path, Good + """

            site { base = "/srv", one = [x], two = [y], log.window = 7 }
            paxos.data-dir = ${site.base}/${paxos.node}
            paxos.http-hosts = ${site.one} ${site.two}
            paxos.log = ${site.log} # all of it
            """);

        var settings = Compose("PAXOS__CLUSTER", "shop");

        Assert.Equal(("/srv/a", "x y", 7), (settings.DataDirectory, string.Join(' ', settings.HttpHosts), settings.Log.Options.Window));
        Assert.Equal("${x}", Compose("PAXOS__DATA_DIR", "${x}").DataDirectory);
        Assert.Contains("paxos.log is a substitution", Assert.Throws<UsageException>(() => Compose("PAXOS__LOG__WINDOW", "1")).Message);

        Actors.Settings.PaxosSettings Compose(string name, string value) => NodeConfiguration.Compose(new NodeOptions
        {
            ConfigFile = path,
            Environment = EnvironmentSettings.Read(new Dictionary<string, string> { [name] = value }),
        }).Settings;
    }

    [Theory]
    [InlineData("", "paxos.segment-journal")]
    [InlineData("paxos.sqlite-journal.commit-bytes = 1000", "paxos.sqlite-journal")]
    // This setting says where the data are, so it also selects the journal.
    [InlineData("paxos.journal.connection-string = \"Data Source=x\"", "paxos.journal")]
    [InlineData("paxos.journal-plugin = \"paxos.journal\"", "paxos.journal")]
    public void The_program_has_a_journal_of_its_own_unless_the_file_sets_up_another(string line, string journal)
    {
        File.WriteAllText(path, $"{Good}\n{line}");
        Assert.Equal(journal, NodeConfiguration.Compose(new NodeOptions { ConfigFile = path }).Akka.GetString("paxos.journal-plugin"));
    }

    [Fact]
    public void A_plugin_s_section_may_hold_what_the_plugin_takes()
    {
        File.WriteAllText(path, Good + """

            paxos.journal.connection-string = "Data Source=x"
            paxos.my-journal {
              class = "My.Journal, My"
              any-thing = 1
            }
            """);

        Assert.Equal(3, NodeConfiguration.Compose(new NodeOptions { ConfigFile = path }).Settings.Members.Count);
    }

    [Fact]
    public void Options_override_the_file_and_the_list_of_members_replaces_its_list()
    {
        File.WriteAllText(path, Good);

        var node = NodeConfiguration.Compose(new NodeOptions
        {
            ConfigFile = path,
            Id = "x",
            Members = "x=10.0.0.1:1,y=10.0.0.2:2,z=10.0.0.3:3",
            Bind = "0.0.0.0:9",
            Http = "0.0.0.0:10",
            Data = "else\\where \"here\"",
            Bootstrap = true,
            Insecure = true,
        });

        Assert.Equal(new NodeId("x"), node.Settings.Node);
        Assert.Equal("x, y, z", string.Join(", ", node.Settings.Members.Keys));
        Assert.Equal("else\\where \"here\"", node.Settings.DataDirectory);
        Assert.True(node.Settings.Bootstrap);
        Assert.Equal("10.0.0.1", node.Akka.GetString("akka.remote.dot-netty.tcp.public-hostname"));
        Assert.Equal(1, node.Akka.GetInt("akka.remote.dot-netty.tcp.public-port"));
        Assert.Equal("0.0.0.0", node.Akka.GetString("akka.remote.dot-netty.tcp.hostname"));
        Assert.Equal(9, node.Akka.GetInt("akka.remote.dot-netty.tcp.port"));
        // Nobody can connect to 0.0.0.0, so the other nodes get the address that they know.
        Assert.Equal("http://10.0.0.1:10", node.Akka.GetString("paxos.http-address"));
    }

    [Theory]
    [InlineData("bootstrap", true)]
    [InlineData("join", false)]
    public void Of_join_and_bootstrap_the_option_takes_the_place_of_the_other_in_the_file(string inFile, bool joins)
    {
        File.WriteAllText(path, Good + $"\npaxos.{inFile} = on\n");

        var settings = NodeConfiguration.Compose(new NodeOptions { ConfigFile = path, Join = joins, Bootstrap = !joins }).Settings;

        Assert.Equal((joins, !joins), (settings.Join, settings.Bootstrap));
    }

    [Fact]
    public void A_file_that_says_another_remoting_address_than_the_members_is_refused()
    {
        File.WriteAllText(path, Good + "\nakka.remote.dot-netty.tcp.public-port = 5000\n");

        var refused = Assert.Throws<UsageException>(() => NodeConfiguration.Compose(new NodeOptions { ConfigFile = path }));

        Assert.Contains("akka.remote.dot-netty.tcp.public-port is set, but the other nodes use paxos.members.a.address", refused.Message);
    }

    [Theory]
    [InlineData("10.0.0.1", null, "paxos.insecure = [\"nodes\"]", "Everyone who reaches 10.0.0.1:4053 could act as a node")]
    [InlineData("localhost", "[::]:8080", "paxos.insecure = [\"http\"]", "Everyone who reaches [::]:8080 could read and write everything")]
    [InlineData("node-a", "10.0.0.1:8080", "paxos.insecure = [\"nodes\", \"http\"]", "paxos certificates")]
    [InlineData("127.0.0.1", "127.0.0.2:8080", null, null)]
    public void A_port_that_other_machines_reach_needs_authentication_or_a_permission(string host, string? http, string? permission, string? reason)
    {
        var options = new NodeOptions { Id = "a", Data = "d", Members = $"a={host}:4053", Http = http };
        if (permission is not null)
        {
            var refused = Assert.Throws<UsageException>(() => NodeConfiguration.Compose(options));
            Assert.Contains(permission, refused.Message);
            Assert.Contains(reason!, refused.Message);
            Assert.Contains("--insecure", refused.Message);

            File.WriteAllText(path, permission);
            NodeConfiguration.Compose(options with { ConfigFile = path });
            options = options with { Insecure = true };
        }
        NodeConfiguration.Compose(options);
    }

    [Theory]
    [InlineData("a=h:1", "1 voter: when this node is down nothing can be decided")]
    [InlineData("a=h:1,b=h:2", "2 voters survive the loss of 0, no more than 1 would. Use 1 or 3.")]
    [InlineData("a=h:1,b=h:2,c=h:3", null)]
    [InlineData("a=h:1,b=h:2,c=h:3,d=h:4", "4 voters survive the loss of 1, no more than 3 would. Use 3 or 5.")]
    [InlineData("a=h:1,b=h:2,c=h:3,d=h:4,e=h:5", null)]
    public void A_number_of_voters_that_few_would_choose_knowingly_is_warned_of(string members, string? warning)
    {
        var node = NodeConfiguration.Compose(new NodeOptions { Id = "a", Data = "d", Members = members, Insecure = true });

        if (warning is null)
            Assert.Null(node.Warning);
        else
            Assert.Contains(warning, node.Warning);
    }

    [Fact]
    public void The_three_files_in_hocon_agree_on_the_cluster_and_differ_in_the_node()
    {
        var nodes = "abc"
            .Select(id => NodeConfiguration.Compose(new NodeOptions { ConfigFile = Path.Combine(Repository.Root, "hocon", $"node-{id}.conf") }))
            .ToArray();

        Assert.Equal("abc", string.Concat(nodes.Select(node => node.Settings.Node)));
        Assert.All(nodes, node => Assert.Equal(nodes[0].Settings.Cluster, node.Settings.Cluster));
        Assert.All(nodes, node => Assert.Equal(nodes[0].Settings.Members.Values, node.Settings.Members.Values));
        Assert.All(nodes, node => Assert.False(node.Settings.Bootstrap || node.Settings.Init));
        Assert.All(nodes, node => Assert.Equal(node.Settings.Self.Address, node.Remoting.ToString()));
        Assert.Equal(3, nodes.Select(node => node.Settings.HttpAddress).Distinct().Count());
        Assert.All(nodes, node => Assert.Equal($"https://{node.Http}", node.Settings.HttpAddress));
        Assert.All(nodes, node => Assert.Null(node.Warning));
    }
}
