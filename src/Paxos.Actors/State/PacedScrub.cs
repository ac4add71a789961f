using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;

namespace Paxos.Actors.State;

/// <summary>Runs one pass of a scrub in short steps. A node has two scrubs, and each gets half of the rate.</summary>
/// <param name="pass">Reads a part for each item, and returns its size.</param>
internal sealed class PacedScrub(IEnumerable<long> pass, ScrubSettings settings, Count read) : IDisposable
{
    /// <summary>The first pass begins so soon after the start that a node finds the damage from the time when it was down.</summary>
    public static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(1);

    private const int StepsPerSecond = 20;
    private const int MaxStepBytes = 1024 * 1024;

    private readonly IEnumerator<long> parts = pass.GetEnumerator();

    public bool HasEnded { get; private set; }

    /// <summary>Returns the time until the next step, or until the next pass.</summary>
    public TimeSpan Step()
    {
        var (rate, bytes) = (settings.BytesPerSecond / 2.0, 0L);
        while (bytes < Math.Min(rate / StepsPerSecond, MaxStepBytes) && !(HasEnded = !parts.MoveNext()))
            bytes += parts.Current;
        read.Add(bytes);
        // A timer cannot wait for months, which the smallest rates would need.
        var delay = TimeSpan.FromSeconds(Math.Min(bytes / rate, TimeSpan.SecondsPerDay));
        return HasEnded && settings.Pause > delay ? settings.Pause : delay;
    }

    public void Dispose() => parts.Dispose();
}
