using System.IO.Hashing;
using System.Text;

namespace Paxos.TestKit.Clusters;

/// <summary>The points in an app's work at which a random fault can begin.</summary>
internal enum Moment
{
    AnyTime,
    CallSent,
    BeforeAnswer,
    Read,
    LockGranted,
    LockChecked,
    Logged,
    Waiting,
    Persisting,
    Persisted,
    Querying,
    MessageSent,
    BeforeWrite,

    // DrawnFaults uses only Changed, and only for an orderly stop.
    Sending,
    Answered,
    Changed,
}

/// <param name="Text">What the app did, without the outcome.</param>
internal sealed record AppEvent(string Process, Moment Moment, string Text)
{
    /// <summary>Equal for events with the same <see cref="Wording"/>.</summary>
    public ushort Shape => (ushort)XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(Wording.Of(Text)));

    /// <summary>The number of earlier events with the same process, moment and virtual time.</summary>
    public int Ordinal { get; init; }

    /// <summary>The first word, such as "write" or the name of a state machine.</summary>
    public string Verb => Wording.WordsOf(Text).FirstOrDefault("");
}
