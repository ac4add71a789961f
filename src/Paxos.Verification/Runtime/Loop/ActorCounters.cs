using System.Reflection;
using Akka.Actor;
using Akka.Dispatch;

namespace Paxos.TestKit.Runtime;

/// <summary>Reads private members of Akka.NET. If a version lacks them, only the other limits of <see cref="StallWatch"/> apply.</summary>
internal static class ActorCounters
{
    private const BindingFlags Private = BindingFlags.NonPublic | BindingFlags.Instance;

    private static readonly FieldInfo? SystemQueue = typeof(Mailbox).GetField("_systemQueueDoNotCallMeDirectly", Private);
    private static readonly Func<ActorCell, int>? ReadEnvelopeId =
        typeof(ActorCell).GetProperty("CurrentEnvelopeId", Private) is { GetMethod: { } get } id && id.PropertyType == typeof(int)
            ? get.CreateDelegate<Func<ActorCell, int>>()
            : null;

    /// <summary>Returns how many messages the actor of this work has handled, or 0 if the work is not a mailbox.</summary>
    public static int HandledMessages(object work) => ActorNames.CellOf(work) is { } cell ? ReadEnvelopeId?.Invoke(cell) ?? 0 : 0;

    /// <summary>Returns null if no system message waits. Unlike the log, this shows a child's failure with any settings.</summary>
    public static object? NewestSystemMessage(ActorCell cell) => SystemQueue?.GetValue(cell.Mailbox);
}
