using System.Text.RegularExpressions;

namespace Paxos.TestKit.Clusters;

/// <summary>A text without its numbers and single letters. Texts with the same wording usually come from one line of code.</summary>
internal static partial class Wording
{
    public static string Of(string text) => string.Concat(WordsOf(text));

    public static IEnumerable<string> WordsOf(string text) => Word().Matches(text).Select(word => word.Value);

    [GeneratedRegex(@"\b\p{L}{2,}\b")]
    private static partial Regex Word();
}
