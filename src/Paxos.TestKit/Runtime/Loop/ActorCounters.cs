using System.Reflection;
using Akka.Actor;
using Akka.Dispatch;

namespace Paxos.TestKit.Runtime;

/// <summary>Reads what actors have done. If Akka.NET lacks the private member, <see cref="StallWatch"/> sees no failures.</summary>
internal static class ActorCounters
{
    private const BindingFlags Private = BindingFlags.NonPublic | BindingFlags.Instance;

    private static readonly FieldInfo? SystemQueue = typeof(Mailbox).GetField("_systemQueueDoNotCallMeDirectly", Private);

    /// <summary>Returns how many messages the actor of this work has handled, or 0 if the work is not a mailbox.</summary>
    public static int HandledMessages(object work) => ActorNames.CellOf(work)?.CurrentEnvelopeId ?? 0;

    /// <summary>Returns null if no system message waits. Unlike the log, this shows a child's failure with any settings.</summary>
    public static object? NewestSystemMessage(ActorCell cell) => SystemQueue?.GetValue(cell.Mailbox);
}
