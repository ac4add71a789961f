using System.Text;
using Paxos.Actors;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;

namespace Paxos.AspNetCore.Http;

/// <param name="stopping">Ends the waits.</param>
internal sealed class DecisionRoute(IDecisionCalls decisions, TimeProvider time, CancellationToken stopping)
{
    public const string Prefix = "/v1/decisions/";
    public const string DecidedHeader = "Paxos-Decided";
    public const string Mine = "mine";
    public const string Theirs = "theirs";

    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public void Map(IEndpointRouteBuilder app) =>
        Resource.Map(app, Prefix, Rule.Key, hasName: true)
            .GetAndHead(ReadAsync, RequestInputs.Query("wait"))
            .Post(DecideAsync, RequestInputs.Body);

    private async Task<Problem?> ReadAsync(HttpContext context)
    {
        var name = RequestTarget.Name(context);
        var value = await Caller.WhileAllowedAsync(
            context, async ct => await WaitAsync(context, name, ct) ?? await decisions.ReadDecisionAsync(name, ct));
        if (value is null)
            return Problem.Undecided(name);
        await WriteAsync(context, value);
        return null;
    }

    // Returns null if the request does not wait, or its time is up.
    private async Task<string?> WaitAsync(HttpContext context, string name, CancellationToken ct)
    {
        if (RequestTarget.Parameter(context, "wait") is not { } text || PatienceOf(text) is var patience && patience == TimeSpan.Zero)
            return null;
        using var timeout = new CancellationTokenSource(patience, time);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping, ct);
        try
        {
            var value = await decisions.WaitForDecisionAsync(name, any.Token);
            await Caller.RefreshAsync(context, any.Token);
            return value;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return timeout.IsCancellationRequested
                ? null
                : throw new NotAppliedException(NotAppliedReason.NotMember, "This node is stopping. Wait at another node.");
        }
    }

    private static TimeSpan PatienceOf(string text) => (QueryValues.Seconds(text), QueryValues.Boolean(text)) switch
    {
        ( >= 0 and var seconds, _) when (double)seconds <= Decision.Wait.MaxTimeout.TotalSeconds => TimeSpan.FromSeconds((double)seconds),
        (null, { } waits) => waits ? Timeout.InfiniteTimeSpan : TimeSpan.Zero,
        _ => throw new ArgumentException(
            $"wait: '{Excerpt.Of(text)}' is no time of up to 30 days. Write seconds, or a time such as 500ms, 10s or 5m."),
    };

    private async Task<Problem?> DecideAsync(HttpContext context)
    {
        var name = RequestTarget.Name(context);
        if (await RequestBody.ReadAsync(context, PaxosExtension.MaxDecisionBytes) is not { } body)
            return Problem.TooLarge("decision", PaxosExtension.MaxDecisionBytes);
        if (body.Length == 0)
            return Problem.BadRequest("The body is empty. It must contain the value to propose.");
        string proposal;
        try
        {
            proposal = Strict.GetString(body);
        }
        catch (DecoderFallbackException)
        {
            return Problem.BadRequest("The body is not UTF-8.");
        }
        var decided = await decisions.DecideAsync(name, proposal, context.RequestAborted);
        context.Response.Headers[DecidedHeader] = string.Equals(decided, proposal, StringComparison.Ordinal) ? Mine : Theirs;
        await WriteAsync(context, decided);
        return null;
    }

    private static async Task WriteAsync(HttpContext context, string value)
    {
        var bytes = Encoding.UTF8.GetBytes(value);
        context.Response.ContentType = "text/plain; charset=utf-8";
        context.Response.ContentLength = bytes.Length;
        await context.Response.Body.WriteAsync(bytes, context.RequestAborted);
    }
}
