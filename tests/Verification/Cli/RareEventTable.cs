using System.Globalization;

namespace Paxos.Verification.Cli;

internal static class RareEventTable
{
    /// <summary>Returns a line for each rare event of a campaign, the most frequent first, and one that names those that never happened.</summary>
    public static string Of(IReadOnlyDictionary<string, int> counts)
    {
        var text = new StringWriter(CultureInfo.InvariantCulture);
        foreach (var (what, count) in counts.OrderByDescending(each => each.Value))
            text.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{count,12:N0}  {what}"));
        var never = counts.Where(each => each.Value == 0).Select(each => each.Key).ToList();
        if (never.Count > 0)
            text.WriteLine($"Never happened, and so was not tested: {string.Join("; ", never)}.");
        return text.ToString();
    }
}
