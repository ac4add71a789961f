namespace Paxos.Protocol;

/// <summary>Asks for one page of the names with a prefix, in ordinal order.</summary>
/// <param name="After">The page begins after this name. Empty: with the first one.</param>
internal sealed record NameRange(string Prefix, string After, int Limit)
{
    public const int MaxLimit = 1000;

    /// <summary>A page ends when it has about this many bytes, so that it fits into a message.</summary>
    public const int PageBytes = 512 * 1024;

    /// <summary>What is wrong with the range, or null.</summary>
    public string? Problem => Limit is < 1 or > MaxLimit ? $"The limit is {Limit}, but must be 1 to {MaxLimit}."
        : ProblemOf("prefix", Prefix) ?? ProblemOf("name in 'after'", After);

    /// <summary>No name in the range is lower.</summary>
    public string First => string.CompareOrdinal(After, Prefix) > 0 ? After : Prefix;

    /// <summary>Returns the first names in the range, up to one more than its limit.</summary>
    /// <param name="sorted">All names from <see cref="First"/> on.</param>
    public IEnumerable<string> Page(IEnumerable<string> sorted) =>
        sorted.SkipWhile(name => name == After).TakeWhile(Contains).Take(Limit + 1);

    /// <summary>Returns the page of two sets of names in the range.</summary>
    public List<string> Merge(IEnumerable<string> some, IEnumerable<string> others) =>
        [.. some.Union(others).Order(StringComparer.Ordinal).Take(Limit + 1)];

    public bool Contains(string name) => name.StartsWith(Prefix, StringComparison.Ordinal) && string.CompareOrdinal(name, After) > 0;

    private static string? ProblemOf(string what, string text) => text is "" ? null : TextRules.Problem(what, text, TextRules.MaxNameBytes);
}
