using System.Text.Json;
using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>What log rules 10 and 11 add: the version of a state machine, the numbered writes of a client, and retired ranges.</summary>
internal sealed class SampleRules11 : ISampleData
{
    private const string Machine = "versions";

    public PaxosSetup Add(PaxosSetup setup) => setup.WithMachine(Machine, () => new Versions());

    public async Task WriteAsync(PaxosExtension paxos, string stage)
    {
        // The range has decided names and an undecided one, and so has the rest of the prefix.
        foreach (var number in (int[])[1, 2, 4])
            await paxos.DecideAsync($"orders/{stage}/{number}", $"worker {number}");
        await paxos.RetireDecisionsAsync($"orders/{stage}/", below: $"orders/{stage}/4", force: true);
        Assert.Equal(1, await paxos.StateMachine<string, int>(Machine).ApplyAsync(stage));
    }

    /// <summary>Only the recorder calls this, on a node without users, because a user's client needs TLS.</summary>
    public static async Task WriteAsClientAsync(PaxosExtension paxos, string stage)
    {
        var config = ConfigurationFactory.ParseString($$"""
            akka {
              loglevel = ERROR
              stdout-loglevel = ERROR
              actor.provider = remote
              remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            }
            paxos.client { system = paxos, contacts = ["{{paxos.Settings.Members.Values.Single().Address}}"], operation-timeout = 2m }
            """);
        var app = ActorSystem.Create("app", config.WithFallback(PaxosExtension.RemotingConfig()));
        try
        {
            var client = PaxosClient.For(app);
            await client.ReadyAsync();
            Assert.Equal(1, await client.StateMachine<string, int>(Machine).ApplyAsync($"{stage} of a client"));
        }
        finally
        {
            await app.Terminate();
        }
    }

    public Task PadAsync(PaxosExtension paxos) => paxos.StateMachine<string, int>(Machine).ApplyAsync("padding");

    public async Task<List<string>> ReadAsync(PaxosExtension paxos, string stage)
    {
        var lines = await paxos.StateMachine<string, int>(Machine).QueryAsync((Versions machine) => machine.Applied
            .Where(command => command.Key.StartsWith(stage, StringComparison.Ordinal))
            .Select(command => $"machine version {command.Key}: {command.Value}")
            .Order(StringComparer.Ordinal)
            .ToList());
        foreach (var name in Enumerable.Range(1, 5).Select(number => $"orders/{stage}/{number}"))
        {
            try
            {
                lines.Add($"decision {name}: {await paxos.ReadDecisionAsync(name) ?? "undecided"}");
            }
            catch (DecisionRetiredException)
            {
                lines.Add($"decision {name}: retired");
            }
        }
        return lines;
    }

    /// <summary>Records the version with which it has applied each command.</summary>
    private sealed class Versions : StateMachine<string, int>, IVersionedMachine<string>
    {
        private int version;

        public Dictionary<string, int> Applied { get; private set; } = [];

        public int NewestVersion => 1;

        public void UseVersion(int version) => this.version = version;

        public int VersionOf(string command) => 1;

        public override int Apply(string command, in Context context) => Applied[command] = version;

        public override Action<Stream> Freeze()
        {
            var frozen = JsonSerializer.SerializeToUtf8Bytes(Applied);
            return snapshot => snapshot.Write(frozen);
        }

        public override void Restore(Stream snapshot) => Applied = JsonSerializer.Deserialize<Dictionary<string, int>>(snapshot)!;
    }
}
