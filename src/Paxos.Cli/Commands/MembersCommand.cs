using System.CommandLine;
using System.Text.Json;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos members [add|remove|promote|replace]</c> and <c>paxos leader transfer</c></summary>
internal static class MembersCommand
{
    private const string Settled = "The last change is done. A majority of the voters has all data and decisions.";
    private const string NotSettled = "The last change is not done yet. Keep all nodes running.";

    private static readonly TimeSpan DefaultWait = TimeSpan.FromMinutes(10);

    public static Command Create()
    {
        var command = ClientCommand.Create("members", "Show or change the members of a running cluster", [], (_, run, ct) => ListAsync(run, ct));
        command.Add(Change("add", "Add a node that runs with --join. Returns when it has caught up and votes", takesAddress: true));
        command.Add(Change("remove", "Remove a node. It may be down", takesAddress: false));
        command.Add(Change("promote", "Give a vote to a learner that has caught up", takesAddress: false));
        command.Add(Change("replace", "Replace a lost node by a new one with the same id, which runs with --join", takesAddress: true));
        return command;
    }

    public static Command Leader()
    {
        var id = Id();
        return new Command("leader", "Change the leader")
        {
            ClientCommand.Create(
                "transfer",
                "Make another voter the leader of the group 'default'",
                [id],
                (parsed, run, ct) => TransferAsync(run, Checked(parsed.GetRequiredValue(id)), ct)),
        };
    }

    private static Command Change(string action, string description, bool takesAddress)
    {
        var id = Id();
        var address = new Argument<string?>("ADDRESS")
        {
            Description = "HOST:PORT that the node must have, as a check [default: no check]",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var wait = new DurationOption(
            "--wait", $"How long to wait for the node to catch up. 0: do not wait [default: {DefaultWait.TotalMinutes}m]", TimeSpan.Zero, TimeSpan.FromDays(10));
        return ClientCommand.Create(
            action,
            description,
            takesAddress ? [id, address, wait] : [id],
            (parsed, run, ct) =>
            {
                var given = takesAddress && parsed.GetValue(address) is { } text ? HostPort.Parse(text, "ADDRESS").ToString() : null;
                return ChangeAsync(run, new MemberRequest(action, Checked(parsed.GetRequiredValue(id)), given), takesAddress ? parsed.GetValue(wait) ?? DefaultWait : TimeSpan.Zero, ct);
            });
    }

    private static Argument<string> Id() => new("ID") { Description = "Id of the node" };

    private static string Checked(string id)
    {
        NodeIds.Check(id, "ID");
        return id;
    }

    private static async Task<int> ListAsync(ClientRun run, CancellationToken ct)
    {
        using var client = run.Connect();
        var said = new List<string>();
        StatusDocument? running = null;
        await foreach (var (_, (endpoint, status, problem)) in SideBySide.AskAsync(run.Endpoints, client.StatusAsync, ct))
        {
            said.Add($"  {endpoint}: {problem ?? status?.Reason ?? status?.State}");
            // Only a running node knows the current members.
            if (status is { State: "running", Groups: [_, ..] } && (running = status).StorageTrouble() is null)
                break;
        }
        if (running is not null)
        {
            await PrintAsync(run, running.Groups[0].Configuration);
            if (!run.Json)
                await run.Output.WriteLineAsync(running.Settled ? Settled : NotSettled);
            if (running.StorageTrouble() is { } trouble)
                await run.Error.WriteLineAsync(Printable.Line($"Node {running.Node} is not settled while it cannot write. {trouble}"));
            return ExitCode.Done;
        }
        await run.Error.WriteLineAsync($"{run.Name}: no running member of a cluster answers at --endpoints.");
        said.ForEach(line => run.Error.WriteLine(Printable.Line(line)));
        return ExitCode.NotServed;
    }

    private static async Task<int> ChangeAsync(ClientRun run, MemberRequest request, TimeSpan wait, CancellationToken ct)
    {
        using var node = run.Connect();
        var client = new MemberClient(node);
        var outcome = await EndpointRound.RunAsync(node, run.Endpoints, (endpoint, token) => client.ChangeAsync(endpoint, request, token), ct);
        if (outcome.Answer is not Answer.Changed { Configuration: var members })
            return await FailAsync(run, outcome, "it is not known whether the members were changed. Look with 'paxos members' before you ask again:");
        var joining = new JoinWatch(node, run.Endpoints, request.Id!, members.Epoch, run.Terminal.Process.Time);
        run.Terminal.Progress.Show(() => $"{joining.Missing}");
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(wait);
        var settled = wait == TimeSpan.Zero ? members : await joining.RunAsync(limit.Token);
        await PrintAsync(run, settled ?? members);
        if (settled is not null)
            return ExitCode.Done;
        await run.Error.WriteLineAsync(
            $"{run.Name}: the change was made, but {joining.Missing}. It can still complete. Look with 'paxos members'. "
            + $"If node {request.Id} has a problem, its own 'paxos status' names it.");
        return ExitCode.Unknown;
    }

    private static async Task<int> TransferAsync(ClientRun run, string id, CancellationToken ct)
    {
        using var node = run.Connect();
        var client = new MemberClient(node);
        var outcome = await EndpointRound.RunAsync(node, run.Endpoints, (endpoint, token) => client.TransferAsync(endpoint, new LeaderRequest(id), token), ct);
        if (outcome.Answer is Answer.Led led)
        {
            await run.Output.WriteLineAsync(run.Json ? JsonSerializer.Serialize(led.Leader, TerminalJson.Indented.LeaderDocument) : led.Leader.Id);
            await run.Error.WriteLineAsync(
                $"Node {id} leads the group 'default'. Other groups, such as paxos-leases, have their own leaders. See 'paxos status'.");
            return ExitCode.Done;
        }
        return await FailAsync(run, outcome, "it is not known who leads. Look with 'paxos status' before you ask again:");
    }

    public static async Task<int> FailAsync(ClientRun run, Outcome outcome, string unknown)
    {
        if (outcome.Answer is not Answer.NotChanged refused)
            return await run.FailAsync(outcome, unknown, "nothing was changed, for certain. Try again later, or another node:");
        await run.Error.WriteLineAsync($"{run.Name}: {refused.Detail}");
        return ExitCode.Refused;
    }

    private static async Task PrintAsync(ClientRun run, ConfigurationDocument configuration)
    {
        if (run.Json)
        {
            await run.Output.WriteLineAsync(JsonSerializer.Serialize(configuration, TerminalJson.Indented.ConfigurationDocument));
            return;
        }
        await run.Output.WriteLineAsync($"configuration {configuration.Epoch}");
        foreach (var (member, role) in configuration.Voters.Select(voter => (voter, "voter")).Concat(configuration.Learners.Select(learner => (learner, "learner"))))
            await run.Output.WriteLineAsync(Printable.Line($"{member.Id,-8} {role,-8} {member.Address,-22} {member.Http ?? "-"}"));
    }
}
