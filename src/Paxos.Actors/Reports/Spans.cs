using System.Diagnostics;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Protocol;

namespace Paxos.Actors.Reports;

/// <summary>
/// Begins and ends the spans of commands, in the activity source "Paxos" (System.Diagnostics). A span on another node exists only if the
/// caller's span is recorded, because only then do messages carry a trace context.
/// </summary>
internal static class Spans
{
    /// <summary>From the call of an app until its result.</summary>
    public const string Apply = "paxos.apply";

    /// <summary>From a linearizable read until its answer.</summary>
    public const string Read = "paxos.read";

    /// <summary>On the leader: from the arrival of commands until their slot is chosen.</summary>
    public const string Propose = "paxos.propose";

    /// <summary>On a voter: from the arrival of a proposal until it is durable.</summary>
    public const string Accept = "paxos.accept";

    private static readonly ActivitySource Source = new(PaxosMeter.Name);

    /// <summary>False if nobody listens for spans. No span is created then.</summary>
    public static bool AreWanted => Source.HasListeners();

    /// <summary>Begins the span of a caller, which becomes the current one. Null: the caller is not traced.</summary>
    public static Activity? BeginCall(string name) => Source.StartActivity(name, ActivityKind.Client);

    /// <summary>
    /// Begins a span for a message. It does not become the current one, because it ends in a later step of the actor. Null: nobody listens
    /// on this node, or the trace context is invalid.
    /// </summary>
    /// <param name="traceParent">The trace context that came with the message, in the form of the W3C header <c>traceparent</c>.</param>
    public static Activity? Begin(string name, string traceParent, PaxosSettings settings, GroupId group)
    {
        if (!AreWanted || !ActivityContext.TryParse(traceParent, null, isRemote: true, out var parent))
            return null;
        var current = Activity.Current;
        var span = Source.StartActivity(name, ActivityKind.Server, parent);
        Activity.Current = current;
        return span?.Of(settings, group);
    }

    /// <summary>Ends a span that <see cref="Begin"/> has begun.</summary>
    /// <param name="error">Null: there was none.</param>
    public static void End(Activity span, string? error = null)
    {
        if (error is not null)
            span.SetStatus(ActivityStatusCode.Error, error);
        // Activity.Stop changes the current activity, which may belong to another caller.
        var current = Activity.Current;
        span.Stop();
        Activity.Current = current;
    }

    public static Activity Of(this Activity span, PaxosSettings settings, GroupId group) => span
        .SetTag(Attributes.Cluster, settings.Cluster)
        .SetTag(Attributes.Node, settings.Node.ToString())
        .SetTag(Attributes.Group, group.ToString());

    /// <summary>Notes the exception that the caller gets.</summary>
    public static void Fail(this Activity span, Exception reason) =>
        span.SetTag("error.type", reason.GetType().FullName).SetStatus(ActivityStatusCode.Error, reason.Message);

    /// <summary>The trace context for a message to another node. Null: the span is not recorded.</summary>
    public static string? TraceParent(this Activity span) => span.Recorded ? span.Id : null;
}
