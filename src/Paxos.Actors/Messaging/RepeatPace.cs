namespace Paxos.Actors.Messaging;

/// <summary>Delays the answers to a repeated subscription or hold, so that an actor that fails at each answer does not spin.</summary>
/// <remarks>
/// <para>
/// An answer is a grant, the first event of a subscription, or a failure. An actor that fails at it is restarted, and repeats its request
/// right away. The gateway cannot see a restart, so it counts these prompt repetitions.
/// </para>
/// <para>
/// A fast timer causes prompt repetitions too. The first pause tells the two apart: a timer goes on asking, while a restarted actor waits.
/// </para>
/// </remarks>
internal sealed class RepeatPace(RepeatPace.Shared actor)
{
    /// <summary>A repetition is prompt if it follows the answer within this time.</summary>
    public static readonly TimeSpan ReactionTime = TimeSpan.FromMilliseconds(250);

    // A few restarts in a row are answered at once.
    private const int FreeRepeats = 3;

    // Longer than ReactionTime, so that a timer fires during it.
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    // Four pauses add up to 6 s. With the default margin of 3 s, a lock then passes on within ten seconds.
    private const int PausesUntilFailing = 4;

    // An actor that also asks by itself cuts its pauses short, so the time counts too.
    private static readonly TimeSpan FailingAfter = TimeSpan.FromSeconds(5);

    // Akka's scheduler ticks every 10 ms. An actor that asks more often is restarting, for example at each reply to a read.
    private static readonly TimeSpan ShortestTimer = TimeSpan.FromMilliseconds(8);

    // A period that was measured too short would hide a loop of restarts forever.
    private static readonly TimeSpan TimerKeptFor = TimeSpan.FromMinutes(1);

    private Phase phase = Phase.Asked;
    private TimeSpan? answeredAt;
    private TimeSpan? repeatedAt;

    // When the gateway begins to answer the last repetition.
    private TimeSpan dueAt;

    // The prompt repetitions in a row, and the time of the first one that got a pause.
    private int streak;
    private TimeSpan firstPausedAt;

    // The beginning of the last pause, and the repetitions since.
    private TimeSpan pausedAt;
    private int repeatsInPause;

    // The period with which the actor has asked by itself, and until when that is taken into account.
    private (TimeSpan Period, TimeSpan Until) timer;

    private enum Phase
    {
        /// <summary>The actor has asked, and the answer is not delayed.</summary>
        Asked,

        /// <summary>The actor has asked, and the answer has got a pause.</summary>
        Paused,

        /// <summary>The actor has its answer, and has not asked since.</summary>
        Answered,
    }

    /// <summary>The time for which the answer to the last repetition must still wait.</summary>
    public TimeSpan Pause => dueAt - Now is var rest && rest > TimeSpan.Zero ? rest : TimeSpan.Zero;

    /// <summary>True if the last repetition has followed its answer promptly, as all have for several seconds.</summary>
    public bool HasJustFailed { get; private set; }

    public bool IsJustRepeated => Now - repeatedAt < ReactionTime;

    private bool IsJustAnswered => Now - answeredAt < ReactionTime;

    private TimeSpan Now => actor.Now;

    public void OnAnswer()
    {
        // The actor has taken the answer before this one without a restart.
        if (phase == Phase.Answered)
            streak = 0;
        if (streak > 0 || (answeredAt is null && repeatedAt is not null))
            actor.RiskyAnswerAt = Now;
        (phase, answeredAt) = (Phase.Answered, Now);
    }

    public void OnRepeat()
    {
        var now = Now;
        (repeatedAt, HasJustFailed) = (now, false);
        if (phase == Phase.Answered)
            OnFirstRepeat(now);
        else if (phase == Phase.Paused)
            OnRepeatInPause(now);
    }

    private void OnFirstRepeat(TimeSpan now)
    {
        streak = IsPrompt(now) ? streak + 1 : 0;
        var pauses = streak - FreeRepeats;
        if (pauses == 1)
            firstPausedAt = now;
        HasJustFailed = pauses > PausesUntilFailing && now - firstPausedAt >= FailingAfter;
        (phase, dueAt) = pauses > 0 ? (Phase.Paused, now + LengthOf(pauses)) : (Phase.Asked, now);
        (pausedAt, repeatsInPause) = (now, 0);
    }

    private void OnRepeatInPause(TimeSpan now)
    {
        var period = (now - pausedAt) / ++repeatsInPause;
        if (now - actor.RiskyAnswerAt < ReactionTime || period < ShortestTimer)
            return;
        // No answer has caused this repetition, so delaying it would only harm the actor.
        timer = (period, now + TimerKeptFor);
        (phase, dueAt) = (Phase.Asked, now);
    }

    private static TimeSpan LengthOf(int pause) =>
        TimeSpan.FromSeconds(Math.Min(FirstPause.TotalSeconds * Math.Pow(2, pause - 1), LongestPause.TotalSeconds));

    // An actor with a timer may fail too. Its restart then asks again well before its timer does.
    private bool IsPrompt(TimeSpan now) => IsJustAnswered && (now >= timer.Until || now - dueAt < timer.Period / 8);

    /// <summary>What the paces of one actor have in common.</summary>
    public sealed class Shared(TimeProvider time)
    {
        private readonly long origin = time.GetTimestamp();

        public TimeSpan Now => time.GetElapsedTime(origin);

        /// <summary>
        /// When the actor last got an answer at which it may well fail. A restart repeats all requests, and the others must not take that
        /// for a timer.
        /// </summary>
        public TimeSpan? RiskyAnswerAt { get; set; }
    }
}
