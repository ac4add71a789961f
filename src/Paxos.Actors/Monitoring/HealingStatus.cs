namespace Paxos.Actors.Monitoring;

/// <summary>What self-healing has done and waits for, as one member sees it.</summary>
/// <param name="WantedVoters">The value of <c>paxos.healing.voters</c> on this node.</param>
/// <param name="Waits">Why a change is not made yet, and what an operator can do. Empty: there is nothing to wait for.</param>
/// <param name="Changes">The last ten changes, the oldest first. They come from the log, so all members have the same.</param>
public sealed record HealingStatus(int WantedVoters, bool IsPaused, IReadOnlyList<string> Waits, IReadOnlyList<HealingChange> Changes);

/// <param name="Epoch">The number of the configuration that the change has made.</param>
/// <param name="Reason">What was changed, and why.</param>
public sealed record HealingChange(uint Epoch, string Reason);
