namespace Paxos.Protocol.Registers;

/// <summary>The key of a register: 1 to 512 bytes of UTF-8, no NUL, and no empty, "." or ".." segment between slashes.</summary>
internal static class RegisterKey
{
    public const int MaxBytes = TextRules.MaxNameBytes;

    /// <summary>Sorts keys by their UTF-8 bytes. The ordinal comparison of .NET differs, because it compares UTF-16.</summary>
    public static readonly IComparer<string> ByBytes = Comparer<string>.Create(Compare);

    /// <summary>Returns what is wrong with the key and what to do, or null.</summary>
    public static string? Problem(string key) => TextRules.NameProblem("key", key);

    /// <summary>Returns what is wrong with the prefix, or null. The empty prefix is valid.</summary>
    public static string? PrefixProblem(string prefix) => prefix is "" ? null : TextRules.Problem("prefix", prefix, MaxBytes);

    private static int Compare(string left, string right)
    {
        var same = left.AsSpan().CommonPrefixLength(right);
        if (same == left.Length || same == right.Length)
            return left.Length.CompareTo(right.Length);
        return Rank(left[same]).CompareTo(Rank(right[same]));
    }

    // Surrogates encode code points that are higher than those of all other characters.
    private static int Rank(char c) => char.IsSurrogate(c) ? c + 0x10000 : c;
}
