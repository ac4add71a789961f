using System.Diagnostics;
using Paxos.Actors.Settings;
using Paxos.Scenarios.Playback;
using Paxos.Scenarios.Rendering;

namespace Paxos.Node.Http;

/// <summary>
/// Plays scenarios for the page, on the real protocol but without the data or the network of this node. Nothing is kept between requests:
/// a visitor who takes part sends the whole scenario again, with one more line.
/// </summary>
internal sealed class ScenarioRoutes
{
    public const string All = "/v1/scenarios";
    public const string Prefix = "/v1/scenarios/";

    // The longest built-in scenario needs 6 KiB, 50 steps, 7 nodes and 300 messages.
    private const int MaxBytes = 16 * 1024;
    private const int MaxSteps = 300;
    private const int MaxNodes = 9;
    private const int MaxMessages = 3000;
    private const int MaxWaiting = 20;
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    private static readonly Lazy<ScenariosDocument> BuiltIn = new(() => new ScenariosDocument(
    [
        .. ScenarioLibrary.Names.Zip(ScenarioLibrary.BuiltIn, (name, scenario) => new ScenarioDocument(
            name, scenario.Title, scenario.Protocol, [.. ProtocolNames.All.Where(protocol => CanPlay(scenario, protocol))], ScenarioLibrary.WithWhatIf.Contains(name))),
    ]));

    // One run at a time, so that the node has the other processors for its own work.
    private static readonly SemaphoreSlim Running = new(1);
    private int waiting;

    public void Map(IEndpointRouteBuilder app)
    {
        Resource.Map(app, All, Rule.User)
            .GetAndHead(ListAsync)
            .Post(PlayBodyAsync, RequestInputs.Query("protocol") with { TakesBody = true, OnlyReads = true });
        Resource.Map(app, Prefix, Rule.User).GetAndHead(PlayBuiltInAsync, RequestInputs.Query("protocol", "what-if"));
    }

    private static async Task<Problem?> ListAsync(HttpContext context)
    {
        await context.Response.WriteAsJsonAsync(BuiltIn.Value, Json.Http.ScenariosDocument, cancellationToken: context.RequestAborted);
        return null;
    }

    private async Task<Problem?> PlayBuiltInAsync(HttpContext context)
    {
        var name = RequestTarget.Rest(context);
        if (ScenarioLibrary.Open(name) is not { } scenario)
            return Problem.NotFound($"There is no scenario '{Excerpt.Of(name)}'. {All} lists them.");
        if (WhatIfOf(context, scenario) is not { } recorded)
            return await PlayAsync(context, () => scenario, Animation.OfLesson);
        RequestInputs.Query("protocol").WarnIfPresent(context, "what-if returns a recording");
        context.Response.ContentType = "application/json; charset=utf-8";
        await context.Response.WriteAsync(ScenarioLibrary.WhatIf(recorded), context.RequestAborted);
        return null;
    }

    // Returns the name of the recording that the request asks for, or null.
    private static string? WhatIfOf(HttpContext context, Scenario scenario)
    {
        var isWanted = QueryValues.Boolean(RequestTarget.Parameter(context, "what-if") ?? "false");
        if (isWanted == false)
            return null;
        var recorded = isWanted is null ? null : ScenarioLibrary.WithWhatIf.FirstOrDefault(name => ScenarioLibrary.Open(name)?.Title == scenario.Title);
        if (recorded is null)
            RequestInputs.Query("what-if").WarnIfPresent(context, isWanted is null ? "it is neither true nor false" : "this scenario has no recording");
        return recorded;
    }

    private async Task<Problem?> PlayBodyAsync(HttpContext context)
    {
        if (await RequestBody.ReadAsync(context, MaxBytes) is not { } body)
            return Problem.BadRequest($"The scenario has more than {MaxBytes} bytes.");
        return await PlayAsync(context, () => Scenario.Parse(RequestBody.TextOf(body), "scenario"), Animation.OfVisitor);
    }

    private async Task<Problem?> PlayAsync(HttpContext context, Func<Scenario> open, Func<Scenario, int, CancellationToken, Animation> play)
    {
        var protocol = RequestTarget.Parameter(context, "protocol")?.Trim().ToLowerInvariant();
        if (protocol is not null && !ProtocolNames.All.Contains(protocol))
            return Problem.BadRequest($"'{Excerpt.Of(protocol)}' is no protocol. The protocols: {string.Join(", ", ProtocolNames.All)}.");
        try
        {
            if (Interlocked.Increment(ref waiting) > MaxWaiting)
                return Problem.Unavailable(Problem.Overloaded, "Too many scenarios are queued on this node. Try again later.");
            await Running.WaitAsync(context.RequestAborted);
        }
        finally
        {
            Interlocked.Decrement(ref waiting);
        }
        Animation animation;
        var began = Stopwatch.GetTimestamp();
        try
        {
            var scenario = protocol is null ? open() : open().For(protocol);
            if (scenario.Nodes.Count > MaxNodes || scenario.Steps.Count > MaxSteps)
                return Problem.BadRequest($"A scenario has at most {MaxNodes} nodes and {MaxSteps} steps here. 'paxos scenario FILE' plays longer ones.");
            animation = play(scenario, MaxMessages, context.RequestAborted);
        }
        catch (ScenarioException e)
        {
            return Problem.BadRequest($"Line {e.Line}: {Excerpt.OfMessage(e.Reason)}.");
        }
        finally
        {
            _ = ReleaseAsync(Stopwatch.GetElapsedTime(began));
        }
        await context.Response.WriteAsJsonAsync(animation, Json.Compact.Animation, cancellationToken: context.RequestAborted);
        return null;
    }

    // The next run waits about as long as the last one took, so that visitors use about half of one processor at most.
    private static async Task ReleaseAsync(TimeSpan pause)
    {
        await Task.Delay(pause < MaxPause ? pause : MaxPause);
        Running.Release();
    }

    private static bool CanPlay(Scenario scenario, string protocol)
    {
        try
        {
            scenario.For(protocol);
            return true;
        }
        catch (ScenarioException)
        {
            return false;
        }
    }
}
