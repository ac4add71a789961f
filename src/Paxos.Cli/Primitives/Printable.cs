using System.Globalization;
using System.Text;

namespace Paxos.Cli.Primitives;

/// <summary>Escapes the characters with which a user's text could forge a line or control a terminal.</summary>
internal static class Printable
{
    /// <summary>Returns the text as one line. A backslash stays as it is, so ordinary text never changes.</summary>
    public static string Line(string text) => Escape(text, keepsLines: false);

    /// <summary>Returns the text with its own line breaks and tabs.</summary>
    public static string Lines(string text) => Escape(text, keepsLines: true);

    private static string Escape(string text, bool keepsLines)
    {
        StringBuilder? escaped = null;
        for (var i = 0; i < text.Length; i++)
        {
            var character = text[i];
            if (!IsUnsafe(character) || (keepsLines && (character is '\n' or '\t' || text.AsSpan(i).StartsWith("\r\n"))))
            {
                escaped?.Append(character);
                continue;
            }
            (escaped ??= new StringBuilder().Append(text, 0, i)).Append(character switch
            {
                '\n' => @"\n",
                '\r' => @"\r",
                '\t' => @"\t",
                < '\u0080' => @"\x" + ((int)character).ToString("x2", CultureInfo.InvariantCulture),
                _ => @"\u" + ((int)character).ToString("x4", CultureInfo.InvariantCulture),
            });
        }
        return escaped?.ToString() ?? text;
    }

    // The two ranges are Unicode's line and paragraph separators, and its bidirectional controls, which can reorder the visible text.
    private static bool IsUnsafe(char character) =>
        char.IsControl(character) || character is (>= '\u2028' and <= '\u202e') or (>= '\u2066' and <= '\u2069');
}
