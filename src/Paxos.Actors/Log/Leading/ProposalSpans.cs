using System.Diagnostics;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Reports;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>
/// The spans of the commands that this node proposes as the leader. This class finds the slot of a command by looking into the proposed
/// entries, because the messages of the protocol know nothing of traces.
/// </summary>
internal sealed class ProposalSpans(LogContext log)
{
    // The commands of one Submit stay together, so the first of them is enough to find their slot.
    private readonly List<(NodeId From, ulong Id, Value First, Activity Span)> waiting = [];
    private readonly List<(ulong Slot, Activity Span)> proposed = [];

    // The last slot whose entry was compared with the commands that wait. A proposal goes to several voters, but is compared only once.
    private ulong compared;

    /// <summary>Commands have arrived with a trace context.</summary>
    public void Begin(NodeId from, Submit submit, string traceParent)
    {
        if (submit.Commands.Count > 0 && Spans.Begin(Spans.Propose, traceParent, log.Group.Node.Settings, log.Group.Group) is { } span)
            waiting.Add((from, submit.Id, submit.Commands[0], span));
    }

    /// <summary>Returns the trace context for a message that this node sends. Null: the message has none.</summary>
    public string? TraceParentOf(NodeId to, Message message)
    {
        if (message is Refused refused)
        {
            Refuse(to, refused);
            return null;
        }
        if ((waiting.Count == 0 && proposed.Count == 0) || log.Protocol.ProposalIn(message) is not var (slot, entry))
            return null;
        if (slot != compared)
            Compare(slot, entry);
        foreach (var (its, span) in proposed)
        {
            if (its == slot)
                return span.TraceParent();
        }
        return null;
    }

    /// <summary>Ends the spans of the slots that are chosen, or of all slots if this node does not lead any more.</summary>
    public void End(ILeadingRole leader)
    {
        var error = leader.ProposedThrough > 0 ? null : "This node does not lead any more. Another leader may get the slot chosen.";
        for (var i = proposed.Count - 1; i >= 0; i--)
        {
            if (error is null && proposed[i].Slot > leader.ChosenThrough)
                continue;
            Spans.End(proposed[i].Span, error);
            proposed.RemoveAt(i);
        }
    }

    /// <summary>The role has stopped.</summary>
    public void Stop()
    {
        foreach (var span in waiting.Select(each => each.Span).Concat(proposed.Select(each => each.Span)))
            Spans.End(span, "The proposer has stopped.");
    }

    private void Refuse(NodeId to, Refused refused)
    {
        var index = waiting.FindIndex(each => each.Id == refused.Id && each.From == to);
        if (index < 0)
            return;
        Spans.End(waiting[index].Span, $"The commands were refused: {refused.Why}.");
        waiting.RemoveAt(index);
    }

    private void Compare(ulong slot, Entry entry)
    {
        compared = slot;
        if (waiting.Count == 0 || entry.Kind != EntryKind.Batch)
            return;
        var commands = new HashSet<Value>(Batch.Decode(entry.Value).Commands.AsSpan().ToArray());
        Activity? first = null;
        for (var i = 0; i < waiting.Count; i++)
        {
            var (_, _, command, span) = waiting[i];
            if (!commands.Contains(command))
                continue;
            span.SetTag(Attributes.Slot, (long)slot);
            // The voters' spans belong to the first trace. The other spans link to it.
            if (first is null)
                first = span;
            else
                span.AddLink(new ActivityLink(first.Context));
            proposed.Add((slot, span));
            waiting.RemoveAt(i--);
        }
    }
}
