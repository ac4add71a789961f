using System.Collections;
using System.Reflection;
using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Paxos.Actors;
using Paxos.Actors.Clients;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Settings;
using Paxos.Actors.Storage;
using Paxos.Node.Hosting;
using Paxos.Remoting.Security;
using Paxos.Remoting.Sockets;
using Paxos.ZooKeeper;

namespace Paxos.Node.Tests.NodeSettings;

/// <summary>Each setting has a row with its kind. All ordinary forms of that kind give the result of the clean form, and wrong ones are named.</summary>
[Trait("Tier", "ci")]
public sealed class SettingFormsTests(SettingFormsTests.ClientSystem client) : IClassFixture<SettingFormsTests.ClientSystem>
{
    private const string Needed = """
        akka.remote.dot-netty.tcp.ssl.certificate.path = unused
        paxos {
          node = a
          members.a.address = "127.0.0.1:4053"
          members.b.address = "127.0.0.1:4054"
          client { contacts = ["127.0.0.1:4053"], silent-after = 1h }
          zookeeper { address = "127.0.0.1:2181", tick = 1s, enforce.auth.schemes = [ip] }
        }
        """;

    private const string Heals = "paxos.healing { enabled = on, voters = 5, stable-after = 1s }";

    private const string Discovers = """
        paxos.discovery { method = dns, service-name = nodes, port = 1, timeout = 1s }
        paxos.client.discovery { method = dns, service-name = nodes, port = 1, timeout = 1s }
        """;

    private static readonly Config Defaults = NodeFile.Settings();
    private static readonly Config Base = ConfigurationFactory.ParseString(Needed).WithFallback(Defaults);
    private static readonly string Home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);

    private static readonly Kind Duration = new(
        "3s", ["3 s", "3sec", "3S", "3.0 Seconds", "0.05min", "2s1000ms", Q("00:00:03"), "'3s'", "\"3s \\r\""], ["soon", "0", "3000", "1.5", Q("1.5:00:00"), "-3s", Q("00:03"), Q("1,5s"), Q(""), "null", "[3s]", "{ a = 1 }"]);

    private static readonly Kind Size = new(
        "8192", ["8KiB", "8 kib", "8K", "8Ki", "8.192 kB", "8192b", Q("8192 bytes"), "'8192'"], ["-1", "1.5", "8 pages", "99999999999999999999", Q(""), "null", "[1]", "{ a = 1 }"]);

    private static readonly Kind Number = new("3", [Q("3"), "'3'", "03", "\"3 \\r\""], ["-1", "1.5", "3k", Q("1,000"), "2147483648", Q(""), "null", "[3]", "{ a = 1 }"]);
    private static readonly Kind On = new("on", ["True", "ON", "yes", "1", "'on'", "\"true\\r\""], ["maybe", "2", Q(""), "null", "[on]", "{ a = 1 }"]);
    private static readonly Kind Off = On with { Clean = "off", Same = ["False", "OFF", "No", "0", "'off'"] };
    private static readonly Kind FilePath = new(PluginSection.Quoted($"{Home}/x"), [Q("~/x"), Q("'~/x'"), "\"\\\"~/x\\\"\"", "“~/x”"], [Q(@"C:\temp\new"), "[x]", "{ a = 1 }"]);

    // Akka.NET reads these settings, in its own forms.
    private static readonly Kind OfAkka = new("", [], []);

    private static readonly Dictionary<string, Kind> Rows = Table(
        (Duration, "", "users-known-for stop-within operation-timeout heartbeat-interval silent-after tls.handshake-timeout limits.http.header-timeout backoff.max"),
        (Duration with { With = "paxos.backoff.max = 5s" }, "", "backoff.min"),
        (Duration, "client.", "operation-timeout ping-interval silent-after"),
        (Duration, "", "decisions.retry-base decisions.retry-max decisions.idle-after hearing.interval scrub.pause"),
        (Duration, "election.", "stand-within timeout turn spread-interval hand-over-within"),
        (Duration, "log.", "queue-within retry-base retry-max session-timeout idempotency-keep watch-progress"),
        (Duration, "zookeeper.", "tick min-session-timeout max-session-timeout clean-every first-request-within group-commit.max-delay"),
        (Size, "", "memory-bytes quota-bytes client.max-in-flight-bytes decisions.max-in-flight-bytes decisions.max-loaded-bytes"),
        (Size, "", "configuration-bytes decisions.disk-reserve-bytes scrub.bytes-per-second"),
        (Size, "limits.nodes.", "max-queued-bytes max-reply-bytes max-unchecked-bytes"),
        (Size, "limits.http.", "max-header-bytes max-body-bytes max-buffered-bytes connection-buffer-bytes min-bytes-per-second"),
        (Size, "log.", "batch-bytes queue-bytes page-bytes snapshot-every-bytes retain-bytes catch-up-bytes snapshot-chunk-bytes max-in-flight-bytes"),
        (Size, "log.", "session-results-bytes idempotency-max-bytes watch-history-bytes watch-buffer-bytes"),
        (Size, "sqlite-journal.", "commit-bytes replay-bytes delete-bytes"),
        (Size, "segment-journal.", "segment-bytes compaction-bytes commit-bytes replay-bytes"),
        (Size, "zookeeper.", "max-watch-bytes max-buffered-bytes max-request-bytes"),
        (Number, "log.", "burst-pages"),
        (Number, "limits.nodes.", "max-connections max-connections-per-address max-handshakes"),
        (Number, "limits.http.", "max-connections max-connections-per-address max-requests-per-second"),
        (Number, "decisions.", "max-in-flight rounds-a-block max-loaded page-names"),
        (Number, "", "client.max-in-flight hearing.patience hearing.groups-a-round election.max-standing registers.groups"),
        (Number with { With = "paxos.registers.groups = 2" }, "", "registers.group-segments"),
        (Number, "log.", "newest-rules window eager-slots batch-commands retries-per-second snapshot-every-slots snapshot-soonest-slots retain-slots"),
        (Number, "log.", "max-in-flight session-max-in-flight idempotency-max digest-interval watch-history-events watch-buffer"),
        (Number, "log.", "idempotency-capacity"),
        (Number, "sqlite-journal.", "replay-rows delete-rows"),
        (Number, "segment-journal.", "replay-rows"),
        (Number, "zookeeper.", "max-connections max-connections-per-address max-sessions max-watches-per-connection group-commit.min-writes"),
        (On, "", "init bootstrap join http-users tls.accept-both tls.keep-addresses"),
        (On, "zookeeper.", "enforce.auth.enabled enforce-quota read-only-mode reconfig exists-needs-read"),
        (Off, "", "quarantine.bypass leases tls.check-node-ids election.spread-leaders zookeeper.require-certificate"),
        (On, "", "quarantine.exit auto-join healing.enabled"),
        (On, "", "single-node"),
        (On with { With = "paxos.single-node = on" }, "", "temporary-data"),
        (On with { With = Heals }, "healing.", "rejoin-after-restore"),
        (Duration, "", "found-after"),
        (Duration with { With = Heals }, "healing.", "replace-after evict-after stable-after"),
        (Number with { With = Heals }, "healing.", "voters max-learners"),
        (Text("b"), "", "cluster-role client.cluster"),
        (On, "journal.", "own-table trust-storage"),
        (Off, "sqlite-journal.", "auto-initialize"),
        (List("a", "b") with { With = $"{Discovers}\npaxos {{ node = a, address = \"h:1\" }}" }, "", "founders"),
        (Text("config") with { With = Discovers }, "", "discovery.method client.discovery.method"),
        (Text("b") with { With = Discovers }, "", "discovery.service-name discovery.port-name client.discovery.service-name client.discovery.port-name"),
        (Number with { With = Discovers }, "", "discovery.port client.discovery.port"),
        (Duration with { With = Discovers }, "", "discovery.interval discovery.timeout client.discovery.interval client.discovery.timeout"),
        (FilePath, "", "data-dir tls.authority"),
        (Text("b"), "", "cluster node journal-plugin client.system client.token sqlite-journal.connection-string zookeeper.super-digest"),
        (Text("127.0.0.1:9"), "zookeeper.", "address secure-address"),
        (Text("127.0.0.1:9") with { With = "paxos.node = c" }, "", "address"),
        (Text("http://h:9") with { Same = [Q("h:9"), Q("HTTP://h:9"), Q("http://h:9/")] }, "", "http-address"),
        (Word("raft"), "", "protocol protocols.default"),
        (Word("json"), "", "log-format"),
        (Word("sha-256"), "", "zookeeper.digest-algorithm"),
        (List("x.example", "y.example"), "", "http-hosts zookeeper.sasl-users"),
        (List("a", "b"), "election.", "preferred-leaders"),
        (Duration with { With = "paxos.election.preferred-leaders = [a]" }, "election.", "preferred-after"),
        (List("h:1", "h:2"), "", "client.contacts"),
        (List("stock:1", "bank:2"), "log.", "skip-undecodable"),
        (Words("nodes", "http"), "", "insecure"),
        (Words("acceptor", "learner"), "", "members.b.roles"),
        (Words("digest", "ip"), "", "zookeeper.enforce.auth.schemes"),
        (Words("ruok", "mntr"), "", "zookeeper.four-letter-words"),
        (OfAkka, "journal.", "class plugin-id provider-name read-isolation-level parallelism use-clone-connection prefer-parameters-on-multirow-insert tag-write-mode"),
        (OfAkka, "journal.", "replay-batch-size replay-filter.mode plugin-dispatcher materializer-dispatcher replay-dispatcher"),
        (OfAkka, "journal.circuit-breaker.", "max-failures call-timeout reset-timeout"),
        (OfAkka, "sqlite-journal.", "class replay-filter.mode plugin-dispatcher circuit-breaker.max-failures circuit-breaker.call-timeout circuit-breaker.reset-timeout"),
        (OfAkka, "segment-journal.", "class replay-filter.mode plugin-dispatcher circuit-breaker.max-failures circuit-breaker.call-timeout circuit-breaker.reset-timeout"),
        (OfAkka, "journal-writer-dispatcher.", "executor last throughput"),
        (OfAkka, "journal-dispatcher.", "type executor throughput dedicated-thread-pool.thread-count dedicated-thread-pool.threadtype"));

    public static TheoryData<string> Settings => [.. Rows.Where(row => row.Value != OfAkka).Select(row => row.Key)];

    [Fact]
    public void Every_setting_has_a_row() => Assert.Empty(Paths("paxos", Defaults.GetValue("paxos")).Except(Rows.Keys));

    [Theory]
    [MemberData(nameof(Settings))]
    public void Ordinary_forms_give_the_clean_result_and_wrong_ones_are_named(string setting)
    {
        var kind = Rows[setting];
        string ResultOf(string value) => Read(setting, $"{kind.With}\n{setting} = {value}");
        var clean = ResultOf(kind.Clean);

        Assert.NotEqual(Read(setting, kind.With), clean);
        Assert.Empty(WarningsOf($"{setting} = {kind.Clean}"));
        Assert.All(kind.Same, form => Assert.Equal(clean, ResultOf(form)));
        Assert.All(kind.Wrong, form => Assert.StartsWith($"The setting {setting} ", ResultOf(form)));
    }

    [Fact]
    public void Every_duration_without_a_unit_is_refused()
    {
        var durations = Rows.Where(row => row.Value.Clean == Duration.Clean || row.Key.EndsWith("-timeout", StringComparison.Ordinal))
            .Select(row => row.Key)
            .Append("akka.coordination.lease.paxos.heartbeat-timeout");

        Assert.All(durations, setting =>
            Assert.StartsWith($"The setting {setting} is 10, without a unit. Write 10s", RefusalOf($"{setting} = 10")));
    }

    [Fact]
    public void Every_misspelled_setting_is_refused_unless_a_plugin_may_know_it() =>
        Assert.All(Paths("paxos", Defaults.GetValue("paxos")), setting =>
        {
            var (section, name) = (setting[..setting.LastIndexOf('.')], setting.Split('.')[^1]);
            var isOfPlugin = Defaults.GetValue($"paxos.{setting.Split('.')[1]}").GetObject() is { } top && SettingNames.IsPlugin(top);
            foreach (var wrong in (string[])[name.ToUpperInvariant().Replace('-', '_'), Pascal(name), name + "x"])
            {
                var hocon = $"{section}.{wrong} = 1";
                var said = isOfPlugin ? Assert.Single(WarningsOf(hocon)) : RefusalOf(hocon);
                Assert.EndsWith($"setting '{section}.{wrong}'. Did you mean '{name}'?", said);
            }
        });

    [Fact]
    public void Every_setting_has_a_variable_in_each_convention() => Assert.All(Paths("paxos", Defaults.GetValue("paxos")), setting =>
    {
        var pascal = setting.Split('.').Select(Pascal).ToList();
        var standard = VariableName.Of(setting);
        foreach (var name in (string[])[standard, standard.ToLowerInvariant(), string.Join("__", pascal), string.Join(':', pascal)])
            Assert.Equal(setting, VariableName.Parse(name, Defaults.Root.GetObject()).Setting);
    });

    [Theory]
    [InlineData("Paxos { node = a, nod = b, other = c }", "There is no section 'Paxos'. Did you mean 'paxos'?")]
    [InlineData("paxso.node = a", "There is no section 'paxso'")]
    [InlineData("akka.paxos.node = a", "Move the section 'paxos' out of 'akka'")]
    [InlineData("\"paxos.node\" = a", "A name in quotes is not a path")]
    [InlineData("paxos.members.a.role = [learner]", "Did you mean 'roles'?")]
    [InlineData("paxos.member.a.address = x", "Did you mean 'members'?")]
    [InlineData("paxos { first = 1, second = 2 }", "There is no setting 'paxos.second'. Remove it")]
    [InlineData("akka.coordination.lease.paxos.heartbeat-timout = 9s", "Did you mean 'heartbeat-timeout'?")]
    [InlineData("akka.coordination.lease.paxos.heartbeat-timeout = 9sec", "heartbeat-timeout is not a duration that Akka.NET accepts")]
    [InlineData("paxos.data-dir = ${?DATA}", "The setting paxos.data-dir has a substitution")]
    [InlineData("site.port = ${?PORT}\npaxos.node = a", "The setting site.port has a substitution")]
    public void A_setting_that_would_be_ignored_or_misread_is_refused(string hocon, string says) => Assert.Contains(says, RefusalOf(hocon));

    [Theory]
    [InlineData("paxos.operation-timeout = 864000000ms", "a bare number in a TimeSpan option as days")]
    [InlineData("paxos.election.timeout = 5us", "Write 1ms or more")]
    public void A_likely_mistake_is_warned_of(string hocon, string warning) => Assert.Contains(warning, Assert.Single(WarningsOf(hocon)));

    [Theory]
    [InlineData("paxos.plugins.mine { class = x, anything = 1 }")]
    [InlineData("paxos.journal { connection-string = x, batch-size = 5, auto-initialize = on }")]
    [InlineData("taxes { address = x, rate = 1 }")]
    [InlineData("paxos.protocols.Bank = raft")]
    [InlineData("praxis { doctor = x }\npaxos-app { node = a }")]
    public void Settings_of_plugins_and_apps_are_left_alone(string hocon) => Assert.Empty(WarningsOf(hocon));

    [Theory]
    [InlineData("", false)]
    [InlineData("founders = [a, b]", true)]
    public void A_single_node_warns_only_if_it_ignores_other_nodes(string hocon, bool warns) => Assert.Equal(
        warns,
        new PaxosSettings(ConfigurationFactory.ParseString($"single-node = on\n{hocon}").WithFallback(Defaults.GetConfig("paxos")))
            .Warnings.Any(warning => warning.Contains("single-node", StringComparison.Ordinal)));

    [Fact]
    public void The_files_in_hocon_have_no_warnings() => Assert.All(
        Directory.GetFiles(Path.Combine(Repository.Root, "hocon")), file => Assert.Empty(WarningsOf(File.ReadAllText(file))));

    private static IReadOnlyList<string> WarningsOf(string hocon) => SettingCheck.Run(ConfigurationFactory.ParseString(hocon), Defaults);

    private static string RefusalOf(string hocon) => Assert.Throws<PaxosConfigurationException>(() => WarningsOf(hocon)).Message;

    // Returns everything that the production code has read, or its error.
    private string Read(string setting, string hocon)
    {
        // The founders take the place of the members.
        var config = ConfigurationFactory.ParseString(hocon).WithFallback(setting == "paxos.founders" ? Defaults : Base);
        try
        {
            return Describe(setting.Split('.')[1] switch
            {
                "zookeeper" => ZooKeeperOptions.Read(config),
                "client" => new ClientSettings(client.System, config.GetConfig("paxos.client")),
                "journal" when setting.EndsWith(DurabilityRisks.TrustSetting, StringComparison.Ordinal) =>
                    new DurabilityRisks(new PluginSection("paxos.journal", config.GetConfig("paxos.journal"))).TrustsStorage,
                "journal" => OwnTable.IsOn(new PluginSection("paxos.journal", config.GetConfig("paxos.journal"))),
                "sqlite-journal" => new SqliteJournalSettings(config.GetConfig("paxos.sqlite-journal"), "paxos.sqlite-journal"),
                "segment-journal" => new SegmentJournalSettings(config.GetConfig("paxos.segment-journal"), "paxos.segment-journal"),
                "configuration-bytes" => new SettingReader(config.GetConfig("paxos"), "paxos").AtLeastOne("configuration-bytes"),
                "tls" => ReadTls(config),
                _ => new object[] { new PaxosSettings(config.GetConfig("paxos")), new PortLimits(config) },
            });
        }
        catch (Exception e) when (e is PaxosConfigurationException or ConfigurationException)
        {
            return e.Message;
        }
    }

    private static TlsSettings ReadTls(Config config)
    {
        using var system = ActorSystem.Create("tls", config);
        return new TlsSettings(system, config.GetConfig("akka.remote.dot-netty.tcp"));
    }

    private static string Describe(object? value) => value switch
    {
        // It is no setting, and other tests fill its lazy fields meanwhile.
        Platform => "",
        IEnumerable items and not string => string.Join(",", items.Cast<object>().Select(Describe)),
        not (null or Enum) when value.GetType().Namespace?.StartsWith("Paxos", StringComparison.Ordinal) == true => string.Join(
            " ", value.GetType().GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic).Select(field => Describe(field.GetValue(value)))),
        _ => $"{value}",
    };

    private static IEnumerable<string> Paths(string path, HoconValue value) =>
        value.GetObject() is { } section ? section.Items.SelectMany(item => Paths($"{path}.{item.Key}", item.Value)) : [path];

    private static Dictionary<string, Kind> Table(params (Kind Kind, string Section, string Names)[] rows) =>
        rows.SelectMany(row => row.Names.Split(' ').Select(name => ($"paxos.{row.Section}{name}", row.Kind))).ToDictionary();

    private static string Pascal(string name) => string.Concat(name.Split('-').Select(word => char.ToUpperInvariant(word[0]) + word[1..]));

    private static string Q(string text) => $"\"{text}\"";

    private static Kind Text(string text) => new(Q(text), [Q($"'{text}'"), Q($"“{text}”"), Q($"{text} \\r")], ["[x]", "{ a = 1 }"]);

    private static Kind Word(string word) => new(word, [word.ToUpperInvariant(), $"'{word}'"], ["other", "null", "[x]"]);

    private static Kind List(string first, string second) =>
        new($"[{Q(first)}, {Q(second)}]", [Q($"{first},{second}"), Q($"{first}, {second},"), $"[{Q($"'{first}'")}, {Q(second)}]"], ["{ a = 1 }", "[[x]]"]);

    private static Kind Words(string first, string second) =>
        List(first, second) with { Same = [.. List(first, second).Same, $"[{first.ToUpperInvariant()}, {Pascal(second)}]"] };

    /// <param name="With">Other settings that the setting needs to have an effect.</param>
    private sealed record Kind(string Clean, string[] Same, string[] Wrong, string With = "");

    /// <summary>An actor system with remoting, which the settings of a client need.</summary>
    public sealed class ClientSystem : IDisposable
    {
        public ActorSystem System { get; } = ActorSystem.Create("client", ConfigurationFactory.ParseString("""
            akka.actor.provider = remote
            akka.loglevel = OFF
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            paxos.insecure = [nodes]
            """).WithFallback(PaxosExtension.RemotingConfig()).WithFallback(PaxosExtension.DefaultConfig()));

        public void Dispose() => System.Dispose();
    }
}
