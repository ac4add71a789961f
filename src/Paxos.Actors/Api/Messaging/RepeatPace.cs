namespace Paxos.Actors.Messaging;

/// <summary>Decides how long the answer to a repeated subscription or hold waits, so that an actor that fails at it does not spin.</summary>
/// <remarks>
/// <para>
/// An answer is a grant, the first event of a subscription, or a failure. An actor that fails at it is restarted, and repeats its request
/// right away. The gateway cannot see a restart, so it counts these prompt repetitions.
/// </para>
/// <para>
/// A fast timer causes prompt repetitions too. The first pause tells the two apart: a timer goes on asking, while a restarted actor waits.
/// </para>
/// </remarks>
internal sealed class RepeatPace(TimeProvider time)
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

    // A period that was measured too short would hide a loop of restarts forever.
    private static readonly TimeSpan TimerKeptFor = TimeSpan.FromMinutes(1);

    private readonly long origin = time.GetTimestamp();

    private Phase phase = Phase.Asked;
    private TimeSpan answeredAt;
    private TimeSpan repeatedAt;

    // When the gateway begins to answer the last repetition.
    private TimeSpan dueAt;

    // The prompt repetitions in a row, and the time of the first one that got a pause.
    private int streak;
    private TimeSpan firstPausedAt;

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

    /// <summary>True if the actor has promptly repeated its request after each answer, for several seconds.</summary>
    public bool IsFailing { get; private set; }

    /// <summary>True if the actor has failed so often that its next prompt repetition may make it <see cref="IsFailing"/>.</summary>
    public bool IsSuspected => streak - FreeRepeats >= PausesUntilFailing;

    /// <summary>True if any repetition at this moment shows that the actor keeps failing at the answers to this request.</summary>
    public bool WouldBeFailing => IsSuspected && IsJustAnswered && Now - firstPausedAt >= FailingAfter;

    private bool IsJustAnswered => Now - answeredAt < ReactionTime;

    private TimeSpan Now => time.GetElapsedTime(origin);

    public void OnAnswer()
    {
        // The actor has taken the answer before this one without a restart.
        if (phase == Phase.Answered)
            (streak, IsFailing) = (0, false);
        (phase, answeredAt) = (Phase.Answered, Now);
    }

    public void OnRepeat()
    {
        var now = Now;
        if (phase == Phase.Answered)
        {
            IsFailing = IsPrompt(now) && WouldBeFailing;
            streak = IsPrompt(now) ? streak + 1 : 0;
            var pauses = streak - FreeRepeats;
            if (pauses == 1)
                firstPausedAt = now;
            (phase, dueAt) = pauses > 0 ? (Phase.Paused, now + LengthOf(pauses)) : (Phase.Asked, now);
        }
        else if (phase == Phase.Paused && !IsJustAnswered)
        {
            // No answer has caused this repetition, so delaying it would only harm the actor.
            timer = (now - repeatedAt, now + TimerKeptFor);
            (phase, dueAt) = (Phase.Asked, now);
        }
        repeatedAt = now;
    }

    private static TimeSpan LengthOf(int pause) =>
        TimeSpan.FromSeconds(Math.Min(FirstPause.TotalSeconds * Math.Pow(2, pause - 1), LongestPause.TotalSeconds));

    // An actor with a timer may fail too. Its restart then asks again well before its timer does.
    private bool IsPrompt(TimeSpan now) => IsJustAnswered && (now >= timer.Until || now - dueAt < timer.Period / 8);
}
