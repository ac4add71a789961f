using System.Text;

namespace Paxos.Protocol.SingleDecree;

/// <summary>Names that are closed for ever. A range that covers a name also covers all names under it, such as <c>NAME/paid</c>.</summary>
/// <remarks>
/// A bound covers only names of its own length, measured up to the first slash after the prefix. In ordinal order alone,
/// <c>orders/200</c> would close the future name <c>orders/1000</c>.
/// </remarks>
/// <param name="Below">A name that begins with the prefix. Null: the range covers the prefix itself, as a name or a folder.</param>
internal sealed record RetiredRange(string Prefix, string? Below)
{
    /// <summary>The position that the range has taken in this node's store, or 0. It is no part of the range's identity.</summary>
    public ulong Position { get; init; }

    /// <summary>The size in the canonical form. A length takes a second byte from 128 on.</summary>
    public int Bytes => BytesOf(Prefix) + BytesOf(Below ?? "");

    /// <summary>What is wrong with the range, or null.</summary>
    public string? Problem => (Prefix, Below) switch
    {
        (null, _) => "The prefix is null. For names without a prefix, give an empty one.",
        ("", null) => "Without a prefix and a bound, no name could ever be decided again. Give at least one of them.",
        (_, null) => TextRules.NameProblem("prefix", Prefix.EndsWith('/') ? Prefix[..^1] : Prefix),
        _ => (Prefix is "" ? null : TextRules.Problem("prefix", Prefix, TextRules.MaxNameBytes))
            ?? TextRules.NameProblem("bound", Below)
            ?? ProblemOfBound(Below),
    };

    public bool Covers(string name)
    {
        if (Below is not null)
            return HasFormOfBound(name) && string.CompareOrdinal(name, 0, Below, 0, Below.Length) < 0;
        return name.StartsWith(Prefix, StringComparison.Ordinal)
            && (name.Length == Prefix.Length || Prefix[^1] == '/' || name[Prefix.Length] == '/');
    }

    /// <summary>Returns true if the name has the prefix and the length of the bound. A later bound could cover it.</summary>
    public bool HasFormOfBound(string name) => name.StartsWith(Prefix, StringComparison.Ordinal)
        && (name.IndexOf('/', Prefix.Length) is >= 0 and var slash ? slash : name.Length) == Below?.Length;

    /// <summary>Returns true if this name and all higher ones are outside the range.</summary>
    public bool EndsBefore(string name) =>
        Below is null ? string.CompareOrdinal(name, 0, Prefix, 0, Prefix.Length) > 0 : string.CompareOrdinal(name, Below) >= 0;

    /// <summary>Returns true only if this range covers every name of the other one.</summary>
    public bool Includes(RetiredRange other)
    {
        if (other.Below is null)
            return Covers(other.Prefix);
        if (other.Prefix == Prefix && other.Below.Length == Below?.Length)
            return string.CompareOrdinal(other.Below, Below) <= 0;
        return Covers(other.Prefix[..(other.Prefix.LastIndexOf('/') + 1)]);
    }

    public bool Equals(RetiredRange? other) => Prefix == other?.Prefix && Below == other.Below;

    public override int GetHashCode() => HashCode.Combine(Prefix, Below);

    public override string ToString() => Below is not null ? $"the names with the prefix '{Prefix}' below '{Below}'"
        : Prefix.EndsWith('/') ? $"all names under '{Prefix}'"
        : $"'{Prefix}' and all names under it";

    private static int BytesOf(string text) => Encoding.UTF8.GetByteCount(text) is var bytes && bytes < 128 ? bytes + 1 : bytes + 2;

    private string? ProblemOfBound(string below)
    {
        if (below.Length == Prefix.Length || !below.StartsWith(Prefix, StringComparison.Ordinal))
            return $"The bound '{below}' must be a whole name that continues the prefix '{Prefix}', as 'orders/200' continues 'orders/'.";
        return below.LastIndexOf('/') is var slash && slash >= Prefix.Length
            ? $"The bound '{below}' has a slash after the prefix. Use the prefix '{below[..(slash + 1)]}', or a shorter bound."
            : null;
    }
}
