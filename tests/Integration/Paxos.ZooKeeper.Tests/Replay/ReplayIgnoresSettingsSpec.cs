using System.Globalization;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;
using Time = Paxos.TestKit.Clusters.VirtualTime;

namespace Paxos.ZooKeeper.Tests.Replay;

/// <summary>
/// What a replica computes depends on the log alone. This spec changes each setting of each reference.conf, so it covers future ones too.
/// It is in this project, because only ZooKeeper has all libraries with settings.
/// </summary>
[Trait("Tier", "ci")]
public sealed class ReplayIgnoresSettingsSpec
{
    private const ulong OldRules = 9;

    // Other values for the settings that are neither numbers, durations nor switches.
    private static readonly Dictionary<string, string> Others = new()
    {
        ["paxos.memory-bytes"] = "1MiB",
        ["paxos.bootstrap"] = "off",
        ["paxos.decisions.disk-reserve-bytes"] = "1",
        ["paxos.election.preferred-leaders"] = "[a]",
        ["paxos.http-address"] = "\"127.0.0.1:1\"",
        ["paxos.http-hosts"] = "[example.com]",
        ["paxos.insecure"] = "[nodes]",
        ["paxos.log-format"] = "json",
        ["paxos.log.idempotency-capacity"] = "1",
        ["paxos.log.newest-rules"] = "14",
        ["paxos.log.skip-undecodable"] = "[\"default:1000\", \"zookeeper:1000\"]",
        ["paxos.journal-plugin"] = "\"paxos.sqlite-journal\"",
        ["paxos.client.cluster"] = "other",
        ["paxos.client.contacts"] = "[\"b:1\"]",
        ["paxos.client.system"] = "other",
        ["paxos.client.token"] = "secret",
        ["paxos.zookeeper.address"] = "\"127.0.0.1:2\"",
        ["paxos.zookeeper.secure-address"] = "\"127.0.0.1:3\"",
        ["paxos.zookeeper.enforce.auth.schemes"] = "[digest]",
        ["paxos.zookeeper.min-session-timeout"] = "10s",
        ["paxos.zookeeper.max-session-timeout"] = "2s",
        ["paxos.zookeeper.digest-algorithm"] = "SHA-256",
        ["paxos.zookeeper.super-digest"] = "\"super:D/InIHSb7yEEbrWz8b9l71RjZJU=\"",
        ["paxos.zookeeper.sasl-users"] = "[\"bob:secret\"]",
        ["paxos.zookeeper.four-letter-words"] = "[ruok]",
    };

    // The settings that this spec cannot change, by the start or the end of their names.
    private static readonly (string Reason, string[] Names)[] Fixed =
    [
        ("The data directory refuses another value.", ["paxos.cluster", "paxos.node", "paxos.protocol", "paxos.registers.groups"]),
        ("The data directory of a cluster refuses it.", ["paxos.single-node"]),
        ("It says where the log is.", ["paxos.data-dir", "paxos.temporary-data", ".connection-string"]),
        ("It only says how nodes find each other.", ["paxos.founders", "paxos.address", ".method", ".service-name", ".port-name"]),
        ("The node would be no member.", ["paxos.cluster-role"]),
        ("It excludes paxos.bootstrap, and only an empty node reads it.", ["paxos.join"]),
        ("It needs certificates, and sockets.", ["paxos.tls.authority"]),
        ("It is only valid together with other settings.", ["paxos.zookeeper.enforce.auth.enabled"]),
        ("It wires up Akka.NET.", ["akka.actor.", ".class", ".plugin-id", "-dispatcher", ".executor", ".type", ".threadtype", ".mode"]),
        ("It belongs to Akka.Persistence.Sql.", [".provider-name", ".read-isolation-level", ".tag-write-mode"]),
    ];

    [Theory]
    [InlineData("paxos.protocol = paxos", null)]
    [InlineData("paxos.protocol = raft", OldRules)]
    public async Task No_setting_changes_the_result_of_a_replay(string recording, ulong? rules)
    {
        var keys = Directory.GetDirectories(Path.Combine(Repository.Root, "src"))
            .SelectMany(project => Directory.GetFiles(project, "reference.conf"))
            .SelectMany(file => Leaves("", ConfigurationFactory.ParseString(File.ReadAllText(file)).Root))
            .Where(setting => !Fixed.SelectMany(kind => kind.Names).Any(name => Names(name, setting.Key)))
            .ToList();
        Assert.Contains(keys, setting => setting.Key == "paxos.log.session-timeout");
        Assert.Contains(keys, setting => setting.Key == "paxos.zookeeper.tick");
        List<string> problems = [];

        await Time.RunAsync(async () =>
        {
            problems.Clear();
            await using var log = await RecordedLog.RecordAsync(recording, rules);
            var (expected, recorded) = (await log.ReplayAsync(""), ConfigurationFactory.ParseString(log.Settings));
            foreach (var (key, byDefault) in keys)
            {
                var found = await ReplayAsync(log, key, recorded.HasPath(key) ? recorded.GetString(key) : byDefault);
                if (found is null)
                    problems.Add($"{key} cannot be changed. Add a value to {nameof(Others)}, or a reason to {nameof(Fixed)}.");
                else if (found.FirstOrDefault(group => group.Value != expected[group.Key]) is { Key: { } group } other)
                    problems.Add($"{key} changes group {group}: {other.Value[..40]}, instead of {expected[group][..40]}.");
            }
        });

        Assert.True(problems.Count == 0, string.Join('\n', problems));
    }

    // This is what releases before log rules 10 did. It shows that the recorded log reaches each limit.
    [Fact]
    public Task Without_its_assumed_settings_a_node_computes_another_state() => Time.RunAsync(async () =>
    {
        await using var log = await RecordedLog.RecordAsync("", OldRules);
        var expected = await log.ReplayAsync("");
        Assert.Equal(expected, await log.ReplayAsync("", omitted: AssumedSettingsFile.Name));
        string[] changes =
        [
            "log.session-timeout = 1h", "log.session-max-in-flight = 9", "log.idempotency-keep = 1h", "log.idempotency-max = 100",
            "log.digest-interval = 8", "zookeeper.tick = 3s", "zookeeper.clean-every = 1h",
        ];
        foreach (var change in changes)
            Assert.False(expected.SequenceEqual(await log.ReplayAsync($"paxos.{change}", omitted: AssumedSettingsFile.Name)), change);
    });

    // Returns null if the node refuses all other values.
    private static async Task<SortedDictionary<string, string>?> ReplayAsync(RecordedLog log, string key, string value)
    {
        foreach (var other in OtherValues(key, value))
        {
            try
            {
                return await log.ReplayAsync($"{key} = {other}");
            }
            catch (PaxosConfigurationException)
            {
                // The next value may be in range.
            }
        }
        return null;
    }

    // The lowest first, because the log reaches a low limit.
    private static string[] OtherValues(string key, string value) =>
        Others.TryGetValue(key, out var other) ? [other]
        : value is "on" or "off" ? [value == "on" ? "off" : "on"]
        : long.TryParse(value, CultureInfo.InvariantCulture, out var number)
            ? [.. new[] { 1, number / 2, number + 2 }.Where(each => each != number).Select(each => $"{each}")]
        : value is [>= '0' and <= '9', ..] && ConfigurationFactory.ParseString($"value = {value}").GetTimeSpan("value") is var duration
            ? [$"{(long)duration.TotalMilliseconds / 10}ms", $"{(long)duration.TotalMilliseconds * 2}ms"]
        : [];

    private static bool Names(string name, string key) => name switch
    {
        [.., '.'] => key.StartsWith(name, StringComparison.Ordinal),
        ['.' or '-', ..] => key.EndsWith(name, StringComparison.Ordinal),
        _ => key == name,
    };

    private static IEnumerable<(string Key, string Value)> Leaves(string path, HoconValue value) => value.IsObject()
        ? value.GetObject().Items.SelectMany(item => Leaves(path == "" ? item.Key : $"{path}.{item.Key}", item.Value))
        : [(path, value.IsString() ? value.GetString() : "[]")];
}
