using System.IO.Hashing;
using System.Text;
using System.Text.RegularExpressions;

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
}

/// <param name="Text">What the app did, without the outcome.</param>
internal sealed partial record AppEvent(string Process, Moment Moment, string Text)
{
    /// <summary>Equal for events whose texts differ only in numbers and single letters. They usually come from one line of code.</summary>
    public ushort Shape => (ushort)XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(string.Concat(WordsOf(Text))));

    /// <summary>The first word, such as "write" or the name of a state machine.</summary>
    public string Verb => Word().Match(Text).Value;

    public static IEnumerable<string> WordsOf(string text) => Word().Matches(text).Select(word => word.Value);

    [GeneratedRegex(@"\b\p{L}{2,}\b")]
    private static partial Regex Word();
}
