using Paxos.Protocol;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>The state of a role in the check. Equal shells have the same future.</summary>
/// <param name="journal">The state after a restart.</param>
/// <param name="lost">The first write that the next crash will lose. It never becomes durable.</param>
internal sealed class Shell(byte[] live, byte[] journal, Event? lost, History history) : IEquatable<Shell>
{
    private readonly string key = $"{Convert.ToHexString(live)}|{Convert.ToHexString(journal)}|{lost}|{history}";

    public byte[] Live => live;

    public byte[] Journal => journal;

    public Event? Lost => lost;

    public History History => history;

    public bool Equals(Shell? other) => key == other!.key;

    public override bool Equals(object? obj) => obj is Shell other && Equals(other);

    public override int GetHashCode() => key.GetHashCode(StringComparison.Ordinal);
}

/// <summary>What a crash cannot undo: messages that have left, and durable events.</summary>
internal abstract record History;

internal sealed record AcceptorHistory(ulong Accepted, Ballot Promised) : History;

/// <param name="IsAnswered">A player makes only one call.</param>
/// <param name="IsLate">A read is in progress, and a value was chosen before it began.</param>
internal sealed record PlayerHistory(int Begun, ulong Issued, bool IsBusy, bool IsAnswered, bool IsLate, bool TimerRuns) : History;

/// <param name="Said">The values that the role has reported as chosen, to anyone or to its journal.</param>
/// <param name="Acknowledged">The values that the role has reported as chosen to its caller.</param>
internal sealed record Step(
    Shell After,
    Send[] Released,
    int Writes = 0,
    ulong Said = 0,
    ulong Acknowledged = 0,
    BrokenInvariant? Broken = null);
