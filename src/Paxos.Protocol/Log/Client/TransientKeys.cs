using System.Buffers;

namespace Paxos.Protocol.Log;

/// <summary>
/// Recognizes the idempotency keys that a program makes for its own quick retries. See <see cref="Command.Keyed.IsTransient"/>.
/// </summary>
internal static class TransientKeys
{
    /// <summary>The documented prefix, for the CLI, proxies and the web UI.</summary>
    public const string Prefix = "paxos-retry-";

    // An import into ZooKeeper's tree appends 26 hexadecimal digits.
    private const string ImportPrefix = "zookeeper-import-";

    // Precedes the 64 digits of a key in a user's scope, but only until the command is made. The log has the same key under all rules.
    private const string ScopedMark = Prefix + "user-";

    private static readonly SearchValues<char> LowerHex = SearchValues.Create("0123456789abcdef");
    private static readonly SearchValues<char> UpperHex = SearchValues.Create("0123456789ABCDEF");

    public static bool Includes(string key) => key.StartsWith(Prefix, StringComparison.Ordinal) || Has(key, ImportPrefix, 26, UpperHex);

    /// <summary>Returns the key of a user's scope in a form that is transient if the original key is.</summary>
    public static string Mark(string scoped, string original) => Includes(original) ? ScopedMark + scoped : scoped;

    /// <summary>Returns the key for the log.</summary>
    public static string Unmark(string key) => Has(key, ScopedMark, 64, LowerHex) ? key[ScopedMark.Length..] : key;

    private static bool Has(string key, string prefix, int digits, SearchValues<char> hex) =>
        key.Length == prefix.Length + digits
        && key.StartsWith(prefix, StringComparison.Ordinal)
        && !key.AsSpan(prefix.Length).ContainsAnyExcept(hex);
}
