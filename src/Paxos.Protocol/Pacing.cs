using Paxos.Protocol.Membership;

namespace Paxos.Protocol;

/// <summary>
/// Decides when the next batch may leave while earlier ones are unanswered. On a fast network it waits for an answer, so that batches are
/// large. Over a distance, that wait would cost a round trip. So half of the window is free, and the other half is spread over a round
/// trip.
/// </summary>
/// <param name="nearLimit">This many batches may always be unanswered.</param>
/// <param name="window">More batches are never unanswered.</param>
internal sealed class Pacing(int nearLimit, int window)
{
    private const ulong MinSpacingMs = 2;

    private ulong startedMs;

    /// <inheritdoc cref="RoundTrip.Ms"/>
    public ulong RoundTripMs { get; set; }

    private ulong Half => (ulong)Math.Max(1, window / 2);

    private ulong DueMs => startedMs + Math.Max(MinSpacingMs, RoundTripMs / Half);

    public bool MayStart(int unanswered, ulong nowMs) =>
        unanswered < nearLimit
        || (IsPaced(unanswered) && ((ulong)unanswered < Math.Min(Half, RoundTripMs / MinSpacingMs) || nowMs >= DueMs));

    public void OnStarted(ulong nowMs) => startedMs = nowMs;

    /// <summary>Returns when a batch that was held back may start. Null: it waits for an answer.</summary>
    public ulong? HeldUntilMs(int unanswered) => IsPaced(unanswered) ? DueMs : null;

    private bool IsPaced(int unanswered) => RoundTripMs > 0 && unanswered < window;
}

/// <summary>Runs <see cref="Timer.Pace"/> for the earliest batch that <see cref="Pacing"/> holds back.</summary>
internal sealed class PaceTimer
{
    private ulong? dueMs;

    public void Start(ulong? heldUntilMs, Now now, Effects effects)
    {
        if (heldUntilMs is not { } until || dueMs <= until)
            return;
        dueMs = until;
        var delay = TimeSpan.FromMilliseconds(until - Math.Min(until, now.MonotonicMs));
        effects.StartTimer(Timer.Pace, delay, delay);
    }

    public void OnFired() => dueMs = null;
}
