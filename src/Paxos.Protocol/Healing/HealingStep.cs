namespace Paxos.Protocol.Healing;

/// <summary>One change of the members. <see cref="HealingState.Reason"/> of the next configuration says why.</summary>
/// <param name="Node">The node that is added, promoted, replaced or evicted.</param>
internal sealed record HealingStep(NodeId Node, Configuration Next)
{
    /// <summary>Returns the next configuration, for <see cref="Members.MemberChanges.Change"/>.</summary>
    /// <exception cref="ArgumentException">Another change came first, so the reason for this one may not hold any more.</exception>
    public Configuration After(Configuration current) =>
        current.Epoch + 1 == Next.Epoch ? Next : throw new ArgumentException("The members have changed meanwhile.");
}
