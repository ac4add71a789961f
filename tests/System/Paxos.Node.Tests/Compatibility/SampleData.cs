using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Node.Tests.Compatibility;

internal sealed class SampleRegisters : ISampleData
{
    /// <summary>The time to live of the register <c>STAGE/expiring</c>.</summary>
    public static readonly TimeSpan Ttl = TimeSpan.FromHours(10);

    public PaxosSetup Add(PaxosSetup setup) => setup;

    public async Task WriteAsync(PaxosExtension paxos, string stage)
    {
        var registers = paxos.Registers;
        var first = await registers.WriteAsync($"{stage}/changed", "first"u8.ToArray());
        Assert.True((await registers.WriteAsync($"{stage}/changed", "second"u8.ToArray(), new Condition(first.Version))).Happened);
        await registers.WriteAsync($"{stage}/bytes é", new byte[] { 0, 1, 127, 128, 255 });
        await registers.WriteAsync($"{stage}/empty", Array.Empty<byte>());
        await registers.WriteAsync($"{stage}/expiring", Encoding.UTF8.GetBytes(stage), ttl: Ttl);
        await registers.WriteAsync($"{stage}/deleted", "gone"u8.ToArray());
        await registers.DeleteAsync($"{stage}/deleted");
    }

    public Task PadAsync(PaxosExtension paxos) => paxos.Registers.WriteAsync("padding", new byte[100]);

    public async Task<List<string>> ReadAsync(PaxosExtension paxos, string stage) =>
    [
        .. (await paxos.Registers.RangeAsync($"{stage}/")).Items
            .Select(item => $"register {item.Key}: value {Convert.ToHexString(item.Value.Span)}, version {item.Version}"),
    ];
}

internal sealed class SampleDecisions : ISampleData
{
    public PaxosSetup Add(PaxosSetup setup) => setup;

    public Task WriteAsync(PaxosExtension paxos, string stage) => paxos.DecideAsync($"{stage}/decided", $"välue of {stage}");

    // Decisions have no log.
    public Task PadAsync(PaxosExtension paxos) => Task.CompletedTask;

    public async Task<List<string>> ReadAsync(PaxosExtension paxos, string stage) =>
        [$"decision {stage}/decided: {await paxos.ReadDecisionAsync($"{stage}/decided")}"];
}

internal sealed class SampleMachine : ISampleData
{
    private const string Name = "ledger";

    public PaxosSetup Add(PaxosSetup setup) => setup.WithMachine(Name, () => new Ledger());

    public async Task WriteAsync(PaxosExtension paxos, string stage)
    {
        Assert.Equal(40, await Of(paxos).ApplyAsync(new Deposit(stage, 40)));
        Assert.Equal(42, await Of(paxos).ApplyAsync(new Deposit(stage, 2)));
    }

    public Task PadAsync(PaxosExtension paxos) => Of(paxos).ApplyAsync(new Deposit("padding", 1));

    public async Task<List<string>> ReadAsync(PaxosExtension paxos, string stage) =>
        [$"account {stage}: {await Of(paxos).QueryAsync((Ledger ledger) => ledger.Balances.GetValueOrDefault(stage))}"];

    private static IReplicatedMachine<Deposit, long> Of(PaxosExtension paxos) => paxos.StateMachine<Deposit, long>(Name);

    private sealed record Deposit(string Account, long Amount);

    private sealed class Ledger : StateMachine<Deposit, long>
    {
        public ImmutableSortedDictionary<string, long> Balances { get; private set; } =
            ImmutableSortedDictionary.Create<string, long>(StringComparer.Ordinal);

        public override long Apply(Deposit command, in Context context)
        {
            Balances = Balances.SetItem(command.Account, Balances.GetValueOrDefault(command.Account) + command.Amount);
            return Balances[command.Account];
        }

        public override Action<Stream> Freeze()
        {
            var frozen = Balances;
            return snapshot => JsonSerializer.Serialize(snapshot, frozen);
        }

        public override void Restore(Stream snapshot) =>
            Balances = JsonSerializer.Deserialize<Dictionary<string, long>>(snapshot)!.ToImmutableSortedDictionary(StringComparer.Ordinal);
    }
}
