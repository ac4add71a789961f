using System.Text.Json;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Tests;

/// <summary>A machine whose snapshots work, or have one of the usual defects.</summary>
internal sealed class Tally(string defect) : StateMachine<int, bool>, IHashedMachine
{
    public ulong StateHash { get; private set; }

    public static PaxosSetup Release(string defect = "") => PaxosSetup.Empty.WithMachine("tally", () => new Tally(defect));

    public static Task<bool> AddAsync(IPaxos paxos) => paxos.StateMachine<int, bool>("tally").ApplyAsync(1);

    public static Task<ulong> ReadAsync(PaxosExtension node) =>
        node.StateMachine<int, bool>("tally").QueryAsync((Tally tally) => tally.StateHash);

    public override bool Apply(int command, in Context context) => (StateHash += (ulong)command) > 0;

    public override Action<Stream> Freeze() => (defect, StateHash) switch
    {
        // Imitates the stub of an app, about which the test kit must only warn.
        ("Freeze throws", _) => throw new NotImplementedException(),
        ("Freeze is empty", _) => Nothing,
        var (_, frozen) => snapshot => JsonSerializer.Serialize(snapshot, frozen),
    };

    public override void Restore(Stream snapshot) => StateHash = defect switch
    {
        "Restore throws" => throw new NotSupportedException(),
        "Restore is empty" => StateHash,
        "Restore loses data" => JsonSerializer.Deserialize<ulong>(snapshot) / 2,
        _ => JsonSerializer.Deserialize<ulong>(snapshot),
    };

    private static void Nothing(Stream snapshot) => snapshot.Flush();
}
