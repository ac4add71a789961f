using System.Collections.Immutable;

namespace Paxos.Protocol;

/// <summary>What self-healing keeps in a <see cref="Configuration"/>, so that the next leader continues the work of the last one.</summary>
/// <param name="Outgoing">The voter whose successor has a vote already, or the default. Only then may self-healing remove a voter.</param>
/// <param name="Evicted">The last members that self-healing has removed, the oldest first. They may return with their data.</param>
/// <param name="Reason">Why self-healing has made this configuration. Empty: it has not.</param>
internal sealed record HealingState(bool IsPaused, NodeId Outgoing, EquatableArray<Member> Evicted, string Reason)
{
    /// <summary>The list is short, because each heartbeat contains the configuration.</summary>
    public const int MaxEvicted = 16;

    public static readonly HealingState None = new(IsPaused: false, Outgoing: default, Evicted: default, Reason: "");

    /// <summary>Returns the state for the next configuration.</summary>
    /// <param name="losesVoter">True if a node leaves that votes or was to vote. That ends an exchange of voters, whoever removes it.</param>
    public HealingState For(ImmutableArray<NodeId> members, bool losesVoter) =>
        new(IsPaused, losesVoter ? default : Outgoing, Evicted.Where(member => !members.Contains(member.Id)).ToImmutableArray(), Reason: "");

    public HealingState WithEvicted(Member member) => this with { Evicted = Evicted.Append(member).TakeLast(MaxEvicted).ToImmutableArray() };

    public void Write(CanonicalWriter writer)
    {
        writer.Flag(IsPaused);
        writer.Node(Outgoing);
        MemberFormat.Write(writer, Evicted.AsSpan());
        writer.Text(Reason);
    }

    public static HealingState Read(ref CanonicalReader reader) => new(reader.Flag(), reader.Node(), MemberFormat.Read(ref reader), reader.Text());
}
