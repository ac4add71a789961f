using Akka.Event;
using Paxos.Actors.Limits;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Wire;

/// <summary>
/// A message between two nodes. The receiver drops it if the cluster or an incarnation does not match. Akka does not log a lost envelope as
/// a dead letter, because its message is repeated or not needed any more.
/// </summary>
/// <param name="Name">The name of the instance, for messages of decisions. Otherwise empty.</param>
internal sealed record NodeEnvelope(string Cluster, GroupId Group, uint Epoch, Member From, Member To, string Name, Message Message)
    : IDeadLetterSuppression
{
    /// <summary>
    /// The trace context of the command that caused the message, in the form of the W3C header <c>traceparent</c>. Null: it is not traced.
    /// </summary>
    public string? TraceParent { get; init; }

    /// <summary>The messages that follow in the same frame, with the same cluster, sender and receiver. Null: there are none.</summary>
    internal IReadOnlyList<NodeEnvelope>? More { get; init; }

    /// <summary>The sender's <see cref="Hello.Process"/>. 0: it is unknown.</summary>
    internal ulong Process { get; init; }

    /// <summary>Only the sender's process knows it.</summary>
    internal SendQueue.Position Position { get; init; }
}
