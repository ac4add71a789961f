using System.Diagnostics;
using Paxos.Actors.Reports;

namespace Paxos.Actors.Log;

/// <summary>The spans of the proposals that this node stores. Each span ends when the writes of its proposal are durable.</summary>
internal sealed class AcceptSpans
{
    private Queue<(ulong Write, Activity Span)>? waiting;
    private ulong begun;
    private ulong durable;

    /// <summary>A write begins.</summary>
    public void Write() => begun++;

    /// <summary>The oldest write is durable.</summary>
    public void Written()
    {
        durable++;
        while (waiting is not null && waiting.TryPeek(out var oldest) && oldest.Write <= durable)
            Spans.End(waiting.Dequeue().Span);
    }

    /// <summary>The role has handled a proposal, and its writes have begun.</summary>
    public void Add(Activity span)
    {
        if (begun == durable)
            Spans.End(span);
        else
            (waiting ??= []).Enqueue((begun, span));
    }

    /// <summary>The role has stopped.</summary>
    public void Stop()
    {
        foreach (var (_, span) in waiting ?? [])
            Spans.End(span, "The acceptor has stopped.");
    }
}
