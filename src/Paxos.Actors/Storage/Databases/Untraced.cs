using System.Diagnostics;

namespace Paxos.Actors.Storage;

/// <summary>Keeps the node's periodic queries out of the app's traces.</summary>
internal static class Untraced
{
    /// <summary>
    /// Starts an activity that is not sampled. The spans of a driver become its children, which OpenTelemetry's default sampler drops.
    /// </summary>
    public static Activity Begin()
    {
        Activity.Current = null;
        return new Activity("paxos.journal.check").Start();
    }
}
