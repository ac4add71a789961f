namespace Paxos.Remoting;

/// <summary>Prepares text that an attacker may have chosen for a log line or a terminal.</summary>
internal static class UntrustedText
{
    /// <summary>Truncates the text, and replaces its control characters.</summary>
    public static string Printable(string text, int maxLength = 100) =>
        string.Concat(text.Take(maxLength).Select(character => char.IsControl(character) ? '?' : character));
}
