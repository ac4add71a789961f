using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;

namespace Paxos.Scenarios.Playback;

/// <summary>The registers of a node.</summary>
/// <param name="applying">Called before an entry is applied.</param>
internal sealed class ScenarioReplica(Action<ulong, Entry, Replica> applying) : ILogConsumer, ISnapshotSource
{
    private readonly Replica replica = new(new SpokenRegisters(), LogSettings.Default);

    public ulong AppliedSlot => replica.AppliedSlot;

    public ulong Digest => replica.Digest;

    public InForce? InForce => replica.InForce;

    public ulong TimeMs => replica.TimeMs;

    public Ballot Ballot => replica.Ballot;

    public ulong DueMs => replica.DueMs;

    public bool HasUserDeadline => replica.HasUserDeadline;

    public ulong Rules => replica.Rules;

    public ReplicatedSettings Settings => replica.Settings;

    public IEnumerable<RegisterRow> All => Ask(new RegisterQuery.Range("", null, RegisterQuery.MaxLimit));

    public RegisterRow? Find(string key) => Ask(new RegisterQuery.Get(key)) is [var row] ? row : null;

    public void Apply(ulong slot, Entry entry, Effects effects)
    {
        applying(slot, entry, replica);
        replica.Apply(slot, entry, effects);
    }

    public ISnapshotView Freeze() => replica.Freeze();

    public void Restore(Stream snapshot) => replica.Restore(snapshot);

    private RegisterRow[] Ask(RegisterQuery query) => [.. RegisterAnswer.Decode(replica.Query(query.Encode())).Rows];
}
