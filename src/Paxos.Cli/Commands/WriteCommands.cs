using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Paxos.Actors.Decisions;
using Paxos.Actors.Registers;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos set KEY VALUE</c>, <c>paxos cas KEY VERSION VALUE</c>, <c>paxos delete KEY</c></summary>
internal static class WriteCommands
{
    public static Command Set()
    {
        var key = RegisterArguments.Key();
        var value = RegisterArguments.Value();
        var ifVersion = RegisterArguments.IfVersion();
        var ifAbsent = new Option<bool>("--if-absent") { Description = "Only if the register does not exist" };
        var put = new PutOptions();
        return ClientCommand.Create(
            "set",
            "Write a register, and print its new version",
            [key, value, ifVersion, ifAbsent, .. put.All],
            async (parsed, run, ct) =>
            {
                var condition = ConditionOf(parsed.GetValue(ifVersion), parsed.GetValue(ifAbsent));
                return await WriteAsync(run, parsed.GetRequiredValue(key), parsed.GetRequiredValue(value), put.Read(parsed, condition), ct);
            });
    }

    public static Command CompareAndSet()
    {
        var key = RegisterArguments.Key();
        var version = new Argument<string>("EXPECTED-VERSION") { Description = "Version that the register must have" };
        var value = RegisterArguments.Value();
        var put = new PutOptions();
        return ClientCommand.Create(
            "cas",
            "Write a register only if it has the expected version, and print the new one. It keeps its time to live and session",
            [key, version, value, .. put.All],
            (parsed, run, ct) =>
            {
                var expected = RegisterArguments.Version("EXPECTED-VERSION", parsed.GetRequiredValue(version));
                var options = put.Read(parsed, Condition.None).Replacing(expected);
                return WriteAsync(run, parsed.GetRequiredValue(key), parsed.GetRequiredValue(value), options, ct);
            });
    }

    public static Command Delete()
    {
        var key = RegisterArguments.OptionalKey();
        var prefix = RegisterArguments.Prefix("Delete all registers whose keys begin with P, and print their number");
        var all = new Option<bool>("--all") { Description = "Allow the empty prefix, which deletes all registers" };
        var tokens = new Option<bool>("--tokens-only") { Description = "With --prefix: forget the fencing tokens of these keys, and keep the registers" };
        var dryRun = new Option<bool>("--dry-run")
        {
            Description = "With --prefix: delete nothing, and print the number of registers and the first keys",
        };
        var (ifVersion, fence) = (RegisterArguments.IfVersion(), RegisterArguments.Fence());
        return ClientCommand.Create(
            "delete",
            "Delete a register, or all registers with a prefix",
            [key, prefix, all, tokens, dryRun, ifVersion, fence],
            (parsed, run, ct) =>
            {
                if (parsed.GetResult(prefix) is null && parsed.GetValue(key) is null)
                    throw new UsageException("KEY is missing. For many registers, write --prefix P, or --prefix \"\" --all.");
                var (what, isPrefix) = RegisterArguments.KeyOrPrefix(parsed, key, prefix);
                Option[] excluded = isPrefix ? [ifVersion, fence] : [all, tokens, dryRun];
                if (excluded.FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false }) is { } wrong)
                    throw new UsageException($"{wrong.Name} {(isPrefix ? "is for one key, and excludes" : "needs")} --prefix.");
                if (isPrefix)
                    return DeletePrefixAsync(run, what, parsed.GetValue(all), parsed.GetValue(tokens), parsed.GetValue(dryRun), ct);
                var options = OptionsOf(ConditionOf(parsed.GetValue(ifVersion), ifAbsent: false), parsed.GetValue(fence));
                return SendAsync(run, what, (client, endpoint, token) => client.DeleteAsync(endpoint, what, options, token), ct);
            });
    }

    private static async Task<int> DeletePrefixAsync(
        ClientRun run, string prefix, bool isAll, bool isTokensOnly, bool isDryRun, CancellationToken ct)
    {
        if (prefix.Length == 0 && !isAll)
            throw new UsageException("the empty prefix would delete everything. Add --all if you mean that.");
        ArgumentText.Value("--prefix", prefix, InstanceName.MaxBytes);
        if (isDryRun && isTokensOnly)
            throw new UsageException("--dry-run lists registers, so it excludes --tokens-only.");
        if (isDryRun)
            return await DeletePreview.PrintAsync(run, prefix, ct);
        var path = isTokensOnly ? MultiKeyRoutes.Fences : RegisterRoutes.All;
        var request = new JsonRequest<DeletedDocument>(
            HttpMethod.Delete, $"{path}?prefix={Uri.EscapeDataString(prefix)}&all={isAll}", DataJson.Http.DeletedDocument, RegisterClient.NewIdempotencyKey());
        return (await run.AskAsync(request, answer => [$"{answer.Deleted}"], ct)).Code;
    }

    // If one node has done the write, the idempotency key stops the next node from repeating it.
    private static RegisterOptions OptionsOf(Condition condition, ulong? fence) =>
        new() { Condition = condition, FencingToken = fence, IdempotencyKey = RegisterClient.NewIdempotencyKey() };

    private static async Task<int> WriteAsync(ClientRun run, string key, string text, RegisterOptions options, CancellationToken ct)
    {
        ArgumentText.Name("KEY", key);
        var value = await RegisterArguments.ReadValueAsync(run.Terminal, text, ct);
        return await SendAsync(run, key, (client, endpoint, token) => client.WriteAsync(endpoint, key, value, options, token), ct);
    }

    private static async Task<int> SendAsync(ClientRun run, string key, Func<RegisterClient, Uri, CancellationToken, Task<Answer>> send, CancellationToken ct)
    {
        using var node = run.Connect();
        var client = new RegisterClient(node);
        var outcome = await EndpointRound.RunAsync(node, run.Endpoints, (endpoint, token) => send(client, endpoint, token), ct);
        if (outcome.Answer is null)
        {
            return await run.FailAsync(
                outcome,
                $"it is not known whether '{key}' was written. Look with 'paxos get' before you write again:",
                "not written, for certain. Try again later, or another node:");
        }
        var (done, version) = outcome.Answer switch
        {
            Answer.Written written => (true, written.Version),
            Answer.Lost lost => (false, lost.Current),
            _ => (false, null),
        };
        if (run.Json)
        {
            var report = new WriteReport(key, done, version, outcome.Endpoint!.ToText());
            await run.Output.WriteLineAsync(JsonSerializer.Serialize(report, TerminalJson.Indented.WriteReport));
        }
        else if (done && version is { } written)
        {
            await run.Output.WriteLineAsync(written.ToString(CultureInfo.InvariantCulture));
        }
        if (done)
            return ExitCode.Done;
        await run.Error.WriteLineAsync(version is null ? $"{run.Name}: nothing is at '{key}'." : $"{run.Name}: '{key}' has the version {version}.");
        return ExitCode.ConditionFalse;
    }

    private static Condition ConditionOf(string? ifVersion, bool ifAbsent) => (ifVersion, ifAbsent) switch
    {
        (null, false) => Condition.None,
        (null, true) => Condition.Absent,
        (_, false) => new Condition(RegisterArguments.Version("--if-version", ifVersion)),
        _ => throw new UsageException("--if-version and --if-absent exclude each other."),
    };

    private sealed class PutOptions
    {
        private readonly DurationOption ttl = RegisterArguments.Ttl();
        private readonly Option<ulong?> session = RegisterArguments.Session();
        private readonly Option<ulong?> fence = RegisterArguments.Fence();

        public Option[] All => [ttl, session, fence];

        public RegisterOptions Read(ParseResult parsed, Condition condition) =>
            OptionsOf(condition, parsed.GetValue(fence)) with { Ttl = parsed.GetValue(ttl), Session = parsed.GetValue(session) };
    }
}
