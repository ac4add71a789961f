using System.Globalization;
using System.Text;

namespace Paxos.Protocol;

/// <summary>Checks text that is used in logs, journals and URLs. Each method returns what is wrong and what to do, or null.</summary>
internal static class TextRules
{
    /// <summary>The maximum size of a decision's name and of a register's key, in bytes of UTF-8.</summary>
    public const int MaxNameBytes = 512;

    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <param name="what">The word for the text in the message, such as "key".</param>
    public static string? Problem(string what, string? text, int maxBytes)
    {
        if (string.IsNullOrEmpty(text))
            return string.Create(CultureInfo.InvariantCulture, $"The {what} is empty: give 1 to {maxBytes} bytes of UTF-8.");
        try
        {
            var bytes = Strict.GetByteCount(text);
            return bytes <= maxBytes
                ? null
                : string.Create(CultureInfo.InvariantCulture, $"The {what} has {bytes} bytes: the limit is {maxBytes} bytes of UTF-8.");
        }
        catch (EncoderFallbackException)
        {
            return $"The {what} is not UTF-8: it holds half of a surrogate pair.";
        }
    }

    /// <summary>Also refuses NUL, and empty, "." and ".." segments between slashes. The limit is <see cref="MaxNameBytes"/>.</summary>
    /// <inheritdoc cref="Problem"/>
    public static string? NameProblem(string what, string? name)
    {
        if (Problem(what, name, MaxNameBytes) is { } problem)
            return problem;
        if (name!.Contains('\0'))
            return $"The {what} holds a NUL character: leave it out.";
        if (name.StartsWith('/'))
            return $"The {what} '{name}' begins with a slash. Remove the leading slash.";
        if (name.EndsWith('/'))
            return $"The {what} '{name}' ends with a slash. Remove the trailing slash.";
        foreach (var range in name.AsSpan().Split('/'))
        {
            var segment = name.AsSpan(range);
            if (segment is "")
                return $"The {what} '{name}' has an empty segment between two slashes. Remove one of them.";
            if (segment is "." or "..")
                return $"The {what} '{name}' has a segment '{segment}'. A segment must not be '.' or '..'.";
        }
        return null;
    }
}
