namespace Paxos.Scenarios.Virtual;

/// <summary>Runs actions in virtual time. Actions with the same time run in the order of scheduling.</summary>
internal sealed class Schedule
{
    private readonly PriorityQueue<Action, (long AtUs, long Number)> queue = new();
    private long scheduled;

    public long NowUs { get; private set; }

    public long Steps { get; private set; }

    public void At(long us, Action what) => queue.Enqueue(what, (Math.Max(us, NowUs), scheduled++));

    public void In(long us, Action what) => At(NowUs + us, what);

    /// <summary>Runs the next action. If none is due until this time, moves the clock to this time and returns false.</summary>
    public bool Step(long untilUs)
    {
        if (!queue.TryPeek(out var what, out var when) || when.AtUs > untilUs)
        {
            NowUs = untilUs;
            return false;
        }
        queue.Dequeue();
        Steps++;
        NowUs = when.AtUs;
        what();
        return true;
    }
}
