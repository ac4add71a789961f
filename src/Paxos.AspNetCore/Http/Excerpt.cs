namespace Paxos.AspNetCore.Http;

/// <summary>Shortens an input for an error message, because a field can have megabytes.</summary>
internal static class Excerpt
{
    private const int FieldLength = 80;
    private const int MessageLength = 300;

    public static string Of(string? field) => Cut(field ?? "", FieldLength);

    /// <summary>Shortens the message of a parser, which may quote all of its input.</summary>
    public static string OfMessage(string message) => Cut(message, MessageLength);

    private static string Cut(string text, int length) =>
        text.Length <= length ? text : $"{text[..(char.IsHighSurrogate(text[length - 1]) ? length - 1 : length)]}...";
}
