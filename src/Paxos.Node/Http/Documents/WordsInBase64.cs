using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace Paxos.Node.Http;

/// <summary>The field <c>value</c> of a transaction takes base64, and many words happen to be valid base64.</summary>
internal static partial class WordsInBase64
{
    private const int MaxWordBytes = 30;
    private const int MaxWarningsPerList = 3;

    /// <exception cref="ArgumentException">Both fields are given.</exception>
    public static byte[]? Either(byte[]? value, byte[]? base64) =>
        value is null || base64 is null ? value ?? base64 : throw new ArgumentException("Give only one of the fields base64 and value.");

    public static void Warn(string list, IEnumerable<byte[]?>? values, Action<string> warn)
    {
        foreach (var (index, bytes) in (values ?? []).Index().Where(value => IsWord(value.Item)).Take(MaxWarningsPerList))
        {
            warn($"{list}[{index}]: the value '{Convert.ToBase64String(bytes!)}' is read as base64, and gives {bytes!.Length} bytes that "
                + "are not text. Use the field text for a word, or the field base64 for these bytes.");
        }
    }

    private static bool IsWord(byte[]? bytes) =>
        bytes is { Length: > 0 and <= MaxWordBytes }
        && Convert.ToBase64String(bytes) is var typed
        // A number such as 3600 gives valid UTF-8 by chance.
        && (typed.All(char.IsAsciiDigit) || (!IsText(bytes) && Word().IsMatch(typed)));

    private static bool IsText(byte[] bytes) =>
        Utf8.IsValid(bytes) && !Encoding.UTF8.GetString(bytes).Any(c => char.IsControl(c) && c is not ('\t' or '\r' or '\n'));

    // Such as open, OPEN, 1000, 10ms, worker01, notReady, isOK and jobs/new.
    [GeneratedRegex("^([A-Z0-9/]*|[a-z0-9/+]*|(?>/?[A-Z]?[a-z]{2,})+([A-Z]{2,})?/?[0-9]*)$")]
    private static partial Regex Word();
}
