using System.Globalization;
using Paxos.Coordination;
using Paxos.Protocol;

namespace Paxos.AspNetCore.Http;

/// <summary>Reads the inputs of a request for a lock. Each method throws an <see cref="ArgumentException"/> for a wrong one.</summary>
internal static class LockInputs
{
    public const string SecretHeader = "Paxos-Lock-Secret";
    public const int MaxLabelBytes = 300;

    // Everybody who may list the locks sees a digest of the secret, and could try all short ones.
    private const int MinSecretLength = 16;
    private const string HowToMakeSecret = "Make a new one for each acquisition, for example with 'openssl rand -hex 16'.";

    public static string Name(HttpContext context) => RequestTarget.DecodedRest(context) is { Length: > 0 } name
        ? name
        : throw new ArgumentException("The name of the lock is missing. The path ends with a slash.");

    // The messages must not contain the secret.
    public static string Secret(HttpContext context) => context.Request.Headers[SecretHeader] switch
    {
        [{ Length: >= MinSecretLength } secret] => secret,
        [] => throw new ArgumentException($"The header {SecretHeader} is missing. It holds a random secret. {HowToMakeSecret}"),
        [_] => throw new ArgumentException($"{SecretHeader} has fewer than {MinSecretLength} characters. {HowToMakeSecret}"),
        _ => throw new ArgumentException($"{SecretHeader} is there twice."),
    };

    public static TimeSpan Timeout(HttpContext context) => RequestTarget.Parameter(context, "timeout") switch
    {
        null => new LockOptions().Timeout,
        // If milliseconds were meant, a dead holder would keep the lock for hours, and no admin could free it sooner.
        var text when decimal.TryParse(text, CultureInfo.InvariantCulture, out var bare) && bare >= TimeSpan.MillisecondsPerSecond =>
            throw new ArgumentException($"timeout: '{Excerpt.Of(text)}' needs a unit, such as ms or s."),
        var text when QueryValues.Seconds(text) is >= 1 and <= TimeSpan.SecondsPerDay and var seconds =>
            TimeSpan.FromMilliseconds((long)(seconds * TimeSpan.MillisecondsPerSecond)),
        var text => throw new ArgumentException($"timeout: '{Excerpt.Of(text)}' must be a duration between 1 second and 1 day."),
    };

    /// <summary>Returns how long the caller wants to wait. Zero: it does not join the queue.</summary>
    public static TimeSpan Wait(HttpContext context) => RequestTarget.Parameter(context, "wait") is not { } text
        ? TimeSpan.Zero
        : (QueryValues.Seconds(text), QueryValues.Boolean(text)) switch
        {
            ( >= 0 and var seconds, _) => TimeSpan.FromSeconds((double)Math.Min(seconds, TimeSpan.SecondsPerDay)),
            (null, { } waits) => waits ? TimeSpan.FromDays(1) : TimeSpan.Zero,
            _ => throw new ArgumentException($"wait: '{Excerpt.Of(text)}' is neither true, false, nor a time such as 500ms or 2s."),
        };

    public static string Label(HttpContext context) => RequestTarget.Parameter(context, "holder") is not { Length: > 0 } label
        ? "http"
        : TextRules.Problem("holder", label, MaxLabelBytes) is { } problem ? throw new ArgumentException(problem) : label;

    public static LockTicket Ticket(HttpContext context) => RequestTarget.Parameter(context, "ticket") is not { } text
        ? throw new ArgumentException("The parameter ticket is missing. The answer to POST has it.")
        : LockTicket.Parse(text) is { TimeoutMs: >= TimeSpan.MillisecondsPerSecond and <= TimeSpan.MillisecondsPerDay } ticket
            && TextRules.Problem("holder", ticket.Label, MaxLabelBytes) is null
            ? ticket
            : throw new ArgumentException($"ticket: '{Excerpt.Of(text)}' is no ticket. Copy the field 'ticket' of the answer to POST.");
}
