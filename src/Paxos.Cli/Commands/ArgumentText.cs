using System.Text;
using Paxos.Actors.Decisions;

namespace Paxos.Cli.Commands;

/// <summary>Checks names and values before any request is sent.</summary>
internal static class ArgumentText
{
    // .NET and most shells replace bytes that are not UTF-8 by this character.
    private const char Replacement = '\uFFFD';

    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static string Name(string argument, string text)
    {
        if (text.Contains(Replacement))
            throw new UsageException($"{argument} is not UTF-8.");
        return InstanceName.Problem(text) is { } problem ? throw new UsageException($"{argument}: {problem}") : text;
    }

    public static byte[] Value(string argument, string text, int maxBytes)
    {
        if (text.Contains(Replacement))
            throw new UsageException($"{argument} is not UTF-8. Other bytes have to be encoded first, in base64 for example.");
        try
        {
            var bytes = Strict.GetBytes(text);
            return bytes.Length <= maxBytes ? bytes : throw new UsageException($"{argument} has {bytes.Length} bytes: the limit is {maxBytes}.");
        }
        catch (EncoderFallbackException)
        {
            throw new UsageException($"{argument} is not UTF-8: it holds half of a surrogate pair.");
        }
    }

    /// <summary>Returns null if the bytes are not UTF-8.</summary>
    public static string? Text(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return Strict.GetString(bytes);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }
}
