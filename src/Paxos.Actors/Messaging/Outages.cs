using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Remoting;

namespace Paxos.Actors.Messaging;

/// <summary>Decides which failures the gateways wait out for an actor that has asked once.</summary>
internal static class Outages
{
    private const int MaxLoggedCharacters = 1500;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns false if a retry cannot help: the request is wrong, a permission is missing, or the node has ended.</summary>
    public static bool MayPass(IPaxos paxos, Exception failure) => ((paxos.Registers as IHasContext)?.Context, failure) switch
    {
        ({ Stopped.IsCancellationRequested: true }, _) => false,
        ({ IsMember: true }, NotAppliedException { Reason: NotAppliedReason.NotMember }) => false,
        (_, NotAppliedException refusal) => refusal.Reason != NotAppliedReason.Forbidden,
        _ => failure is OutcomeUnknownException or SessionExpiredException,
    };

    /// <summary>Logs a problem of which the actor is not told. The text may contain keys and names of the app.</summary>
    public static void Warn(ILoggingAdapter log, string text) => log.Warning("{0}", UntrustedText.Printable(text, MaxLoggedCharacters));

    public static Task PauseAsync(IPaxos paxos, CancellationToken ct) =>
        Task.Delay(RetryAfter, IHasContext.PlatformOf(paxos.Registers).Time, ct);
}
