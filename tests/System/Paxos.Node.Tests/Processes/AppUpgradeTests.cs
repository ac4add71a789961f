using Paxos.Actors;

namespace Paxos.Node.Tests.Processes;

/// <summary>The rolling upgrade of <see cref="UpgradeTests"/> for apps that are members, because only they have state machines.</summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Protocol", "paxos")]
[Trait("Tier", "nightly")]
public sealed class AppUpgradeTests
{
    private static readonly string[] Ids = ["a", "b", "c"];

    [Fact]
    public async Task Replicas_agree_on_updates_keyed_retries_and_throwing_commands_throughout_an_upgrade()
    {
        var (earlier, built) = (await LastRelease.MemberAsync(), await LastRelease.UpgradedMemberAsync());
        using var data = new TemporaryDirectory();
        await using var apps = new Apps(data);
        foreach (var id in Ids)
            apps.Start(id, earlier);
        await apps.RoundAsync("a");

        await ReplaceAsync(built, $"paxos.log.newest-rules = {LastRelease.LogRules}");
        await ReplaceAsync(earlier);
        await ReplaceAsync(built);

        var newest = PaxosExtension.DefaultConfig().GetInt("paxos.log.newest-rules");
        foreach (var group in (string[])["default", "bank"])
            await apps.WaitForLineAsync($"Group {group} uses log rules {newest} ");
        foreach (var id in Ids)
        {
            await apps.KillAsync(id);
            await apps.RoundAsync(Ids.First(other => other != id));
            apps.Start(id, built);
            await apps.AgreeAsync();
        }

        async Task ReplaceAsync(string program, string settings = "")
        {
            foreach (var id in Ids)
            {
                await apps.KillAsync(id);
                foreach (var other in Ids.Except([id]))
                    await apps.RoundAsync(other);
                apps.Start(id, program, settings);
                await apps.AgreeAsync();
            }
        }
    }

    /// <summary>Three processes of tests/System/Compatibility/Member.cs.</summary>
    private sealed class Apps(TemporaryDirectory data) : IAsyncDisposable
    {
        private const string Answer = "answer ";

        private readonly int[] ports = FreePorts.Take(Ids.Length);
        private readonly Dictionary<string, RunningProgram> running = [];

        public int Rounds { get; private set; }

        // Replicas compare their digests often, and an app that was down needs a snapshot.
        public void Start(string id, string program, string settings = "") => running[id] = new(["dotnet", "exec", program, $$"""
            akka { actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{PortOf(id)}} } }
            paxos { node = {{id}}, data-dir = "{{data[id]}}", bootstrap = on }
            paxos.members { {{string.Join(", ", Ids.Select(member => $"{member}.address = \"127.0.0.1:{PortOf(member)}\""))}} }
            paxos.log { digest-interval = 5, snapshot-every-slots = 10, snapshot-soonest-slots = 5, retain-slots = 2, retain-bytes = 1 }
            {{settings}}
            """]);

        public async Task KillAsync(string id)
        {
            await running[id].KillAsync();
            await running[id].DisposeAsync();
            running.Remove(id);
        }

        public async Task RoundAsync(string id)
        {
            var updated = await AskAsync(id, $"{++Rounds}");
            Assert.Equal($$"""{"Count":{{Rounds}},"Note":"kept"} expires""", updated);
        }

        /// <summary>Asserts that all replicas are equal, and have undone the commands that threw.</summary>
        public async Task AgreeAsync()
        {
            var state = Assert.Single((await Task.WhenAll(Ids.Select(id => AskAsync(id, "state")))).Distinct());
            Assert.StartsWith($"stopped 0, withdrawn {Rounds}, deposited {Rounds}:", state, StringComparison.Ordinal);
        }

        public Task WaitForLineAsync(string words) => Eventually.HoldsAsync(
            () => Task.FromResult(running.Values.Any(app => app.Printed.Contains(words, StringComparison.Ordinal))),
            () => $"No app has printed '{words}'.");

        public async ValueTask DisposeAsync()
        {
            foreach (var app in running.Values)
                await app.DisposeAsync();
        }

        private int PortOf(string id) => ports[Array.IndexOf(Ids, id)];

        private async Task<string> AskAsync(string id, string line)
        {
            var app = running[id];
            var before = Answers().Count;
            await app.WriteLineAsync(line);
            await Eventually.HoldsAsync(() => Task.FromResult(Answers().Count > before), () => $"{id} has not answered:\n{app.Printed}");
            return Answers()[before][Answer.Length..];

            List<string> Answers() => [.. app.Output.Split('\n').Where(each => each.StartsWith(Answer, StringComparison.Ordinal))];
        }
    }
}
