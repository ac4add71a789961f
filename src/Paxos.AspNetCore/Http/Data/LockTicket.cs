using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Paxos.AspNetCore.Http;

/// <summary>
/// Names one claim to a lock. It carries the timeout and the label of the first request, so that no later request can give others by
/// mistake. It proves nothing.
/// </summary>
/// <param name="Number">The ticket in the state machine.</param>
internal sealed record LockTicket(ulong Number, ulong TimeoutMs, string Label)
{
    /// <summary>Returns null if the text is no ticket.</summary>
    public static LockTicket? Parse(string text) =>
        text.Trim().Trim('"').Split('.') is [var number, var timeout, var label]
        && ulong.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var ticket) && ticket > 0
        && ulong.TryParse(timeout, NumberStyles.None, CultureInfo.InvariantCulture, out var timeoutMs)
        && Base64Url.IsValid(label)
            ? new LockTicket(ticket, timeoutMs, Encoding.UTF8.GetString(Base64Url.DecodeFromChars(label)))
            : null;

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Number}.{TimeoutMs}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(Label))}");
}
