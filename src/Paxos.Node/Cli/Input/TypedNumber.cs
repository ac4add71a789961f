using System.Globalization;
using System.Text.RegularExpressions;

namespace Paxos.Node.Commands;

/// <summary>Reads whole numbers as people type them.</summary>
internal static partial class TypedNumber
{
    // Separators only between groups of three digits, because 1,5 is a fraction in many countries.
    [GeneratedRegex(@"^\+?(\d{1,3}([,_]\d{3})+|\d+|\d(\.\d+)?[eE]\d\d?)$", RegexOptions.ECMAScript)]
    private static partial Regex Whole { get; }

    /// <summary>Returns null unless the text is a whole number like 10000, 10,000, 10_000 or 1e4. It may have quotes, as an ETag has.</summary>
    public static ulong? Parse(string text)
    {
        var typed = text.Trim().Trim('"');
        var styles = NumberStyles.AllowLeadingSign | NumberStyles.AllowThousands | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        return Whole.IsMatch(typed) && ulong.TryParse(typed.Replace('_', ','), styles, CultureInfo.InvariantCulture, out var number) ? number : null;
    }
}
