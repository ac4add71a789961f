using Akka.Event;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Remoting;

namespace Paxos.Actors.Messaging;

/// <summary>Lets the gateways wait out failures for an actor that has asked once.</summary>
internal static class Outages
{
    private const int MaxLoggedCharacters = 1500;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);

    /// <inheritdoc cref="Retries.MayPass"/>
    public static bool IsOutage(IPaxos paxos, Exception failure) =>
        Retries.MayPass(failure, (paxos.Registers as IHasContext)?.Context, waitsForRoom: true);

    /// <summary>Logs a problem of which the actor is not told. The text may contain keys and names of the app.</summary>
    public static void Warn(ILoggingAdapter log, string text) => log.Warning("{0}", UntrustedText.Printable(text, MaxLoggedCharacters));

    public static Task PauseAsync(IPaxos paxos, CancellationToken ct) =>
        Task.Delay(RetryAfter, IHasContext.PlatformOf(paxos.Registers).Time, ct);
}
