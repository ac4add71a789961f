using System.CommandLine;
using System.Globalization;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos session open|renew|close|list</c></summary>
internal static class SessionCommands
{
    private const string Name = "session";

    public static Command Create() => new(Name, "Manage sessions, whose registers are deleted when they end")
    {
        Open(), Renew(), Close(), ListCommand.OfSessions("list"),
    };

    private static Command Open()
    {
        var timeout = new DurationOption(
            "--timeout",
            $"The session ends after this time without a renewal [default: {MultiKeyRoutes.DefaultTimeoutSeconds}s]",
            TimeSpan.FromSeconds(1),
            TimeSpan.FromDays(1));
        return ClientCommand.Create(
            "open",
            "Open a session, and print its id for 'paxos set --session'",
            [timeout],
            async (parsed, run, ct) =>
            {
                var query = parsed.GetValue(timeout) is { } time ? string.Create(CultureInfo.InvariantCulture, $"?timeout={time.TotalSeconds}") : "";
                var request = new JsonRequest<SessionDocument>(
                    HttpMethod.Post, MultiKeyRoutes.Sessions + query, DataJson.Http.SessionDocument);
                return (await run.AskAsync(request, session => [$"{session.Id}"], ct)).Code;
            });
    }

    private static Command Renew()
    {
        var id = Id();
        var every = new DurationOption(
            "--every", "Renew at this interval, until Ctrl-C or the end of the session. Use a third of its timeout", TimeSpan.FromSeconds(0.1), TimeSpan.FromDays(1));
        return ClientCommand.Create(
            "renew",
            "Keep a session for another timeout",
            [id, every],
            async (parsed, run, ct) =>
            {
                var request = new JsonRequest<SessionDocument>(
                    HttpMethod.Put, PathOf(parsed.GetRequiredValue(id)), DataJson.Http.SessionDocument);
                using var node = run.Connect();
                var hedged = new HedgedRequest(node, run.Endpoints, parsed.GetValue(every));
                var (code, _) = await run.ReportAsync(request, await Renew(ct), _ => []);
                return code == ExitCode.Done && parsed.GetValue(every) is { } interval ? await KeepAsync(run, Renew, interval, ct) : code;

                Task<Outcome> Renew(CancellationToken ending) => hedged.RunAsync((at, each) => node.SendAsync(at, request, each), ending);
            });
    }

    // An outage does not end the loop, because the log's time stands still without a leader.
    private static async Task<int> KeepAsync(
        ClientRun run, Func<CancellationToken, Task<Outcome>> renew, TimeSpan interval, CancellationToken ct)
    {
        using var timer = new PeriodicTimer(interval);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        // The oldest comes first. A renewal without an answer must not delay the next one.
        var running = new List<Task<Outcome>>();
        var tick = timer.WaitForNextTickAsync(ct).AsTask();
        try
        {
            for (var wasRenewed = true; ;)
            {
                if (await Task.WhenAny([tick, .. running]) is not Task<Outcome> ended)
                {
                    await tick;
                    tick = timer.WaitForNextTickAsync(ct).AsTask();
                    running.Add(renew(ending.Token));
                    continue;
                }
                var outcome = await ended;
                // After a success, the failure of an older renewal means nothing.
                if (outcome.Answer is not null)
                    running.RemoveRange(0, running.IndexOf(ended));
                running.Remove(ended);
                if (outcome is { Answer: null, Endpoint: not null })
                    return await run.FailAsync(outcome, "the renewal got no answer:", "the session was not renewed:");
                if (wasRenewed && outcome.Answer is null)
                    run.Terminal.Warn("no node has renewed the session, so it may end. Trying again.");
                if (!wasRenewed && outcome.Answer is not null)
                    await run.Error.WriteLineAsync($"{run.Name}: the session is renewed again.");
                wasRenewed = outcome.Answer is not null;
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // Ctrl-C is the normal end.
        }
        finally
        {
            await ending.CancelAsync();
        }
        return ExitCode.Done;
    }

    private static Command Close()
    {
        var id = Id();
        return ClientCommand.Create(
            "close",
            "End a session, and print the number of its deleted registers",
            [id],
            async (parsed, run, ct) =>
            {
                var request = new JsonRequest<DeletedDocument>(
                    HttpMethod.Delete, PathOf(parsed.GetRequiredValue(id)), DataJson.Http.DeletedDocument, RegisterClient.NewIdempotencyKey());
                return (await run.AskAsync(request, answer => [$"{answer.Deleted}"], ct)).Code;
            });
    }

    private static Argument<string> Id() => new("ID") { Description = "Id of the session, as 'paxos session open' prints it" };

    private static string PathOf(string id) => TypedNumber.Parse(id) is > 0 and var number
        ? $"{MultiKeyRoutes.Sessions}/{number}"
        : throw new UsageException($"ID: '{id}' is no session. Give the number that 'paxos session open' has printed.");
}
