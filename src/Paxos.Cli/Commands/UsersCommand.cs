using System.CommandLine;
using System.Text;
using System.Text.Json;
using Paxos.Actors.Storage;
using Paxos.Actors.Users;
using Paxos.Protocol;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos users add|set|list|remove</c></summary>
internal static class UsersCommand
{
    private const string Unknown = "it is not known whether the users were changed. Look with 'paxos users list':";
    private const string Refused = "nothing was changed, for certain:";

    public static Command Create() =>
        new("users", "Manage the users of a cluster that runs with --users") { Add(), Set(), List(), Remove() };

    private static Command Add()
    {
        var name = Name();
        var permissions = new PermissionOptions();
        var save = new PathOption("--save")
        {
            Description = "Write the token to this new file, which only you can read, and do not print it",
            HelpName = "FILE",
        };
        return ClientCommand.Create(
            "add",
            "Add a user, and print the user's new token. The cluster stores only its hash, so it cannot be printed again",
            [name, .. permissions.All, save],
            async (parsed, run, ct) =>
            {
                var file = parsed.GetValue(save);
                Paths.CheckNewFile(save.Name, file);
                if (File.Exists(file))
                    throw new UsageException($"--save: {file} exists already. Its token may still be needed.");
                var token = Token.Create(parsed.GetRequiredValue(name));
                var user = permissions.UserOf(parsed.GetRequiredValue(name), parsed) with { TokenHash = Token.Hash(token) };
                if (await ChangeAsync(run, (client, endpoint, each) => client.AddAsync(endpoint, user, each), ct) is not ExitCode.Done and var failure)
                    return failure;
                if (file is not null)
                {
                    await SaveAsync(file, token, run);
                    return ExitCode.Done;
                }
                var report = new TokenReport(user.Name, token);
                await run.Output.WriteLineAsync(run.Json ? JsonSerializer.Serialize(report, TerminalJson.Indented.TokenReport) : token);
                return ExitCode.Done;
            });
    }

    private static Command Set()
    {
        var name = Name();
        var permissions = new PermissionOptions();
        return ClientCommand.Create(
            "set",
            "Replace all permissions of a user with the given ones. The token stays, and calls that are still permitted go on",
            [name, .. permissions.All],
            async (parsed, run, ct) =>
            {
                var user = permissions.UserOf(parsed.GetRequiredValue(name), parsed);
                return await ChangeAsync(run, (client, endpoint, each) => client.SetAsync(endpoint, user, each), ct);
            });
    }

    private static async Task SaveAsync(string file, string token, ClientRun run)
    {
        try
        {
            await using var stream = PrivateFiles.Open(file, FileMode.CreateNew);
            await stream.WriteAsync(Encoding.UTF8.GetBytes(token + Environment.NewLine));
            new DurableFile().SyncNew(stream);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The user exists, and nobody else can tell its token.
            await run.Error.WriteLineAsync($"{run.Name}: {e.Message} The token was not saved, so here it is:");
            await run.Output.WriteLineAsync(token);
        }
    }

    private static Command List() => ClientCommand.Create(
        "list",
        "Show the users and their permissions",
        [],
        async (_, run, ct) =>
        {
            using var node = run.Connect();
            var outcome = await EndpointRound.RunAsync(node, run.Endpoints, new UserClient(node).ListAsync, ct);
            if (outcome.Answer is not Answer.Listed { Users: var document })
                return await run.FailReadAsync(outcome, "no node has answered:", "no node can read the users. Try again later:");
            if (run.Json)
                await run.Output.WriteLineAsync(JsonSerializer.Serialize(document, TerminalJson.Indented.UsersDocument));
            else
                await PrintAsync(run.Output, document.Users);
            return ExitCode.Done;
        });

    private static Command Remove()
    {
        var name = Name();
        return ClientCommand.Create(
            "remove",
            "Remove a user. The token stops working",
            [name],
            async (parsed, run, ct) =>
            {
                var user = parsed.GetRequiredValue(name);
                if (!NodeId.IsValid(user))
                    throw new UsageException($"NAME: there can be no user '{user}'.");
                return await ChangeAsync(run, (client, endpoint, each) => client.RemoveAsync(endpoint, user, each), ct);
            });
    }

    private static async Task<int> ChangeAsync(
        ClientRun run, Func<UserClient, Uri, CancellationToken, Task<Answer>> ask, CancellationToken ct)
    {
        using var node = run.Connect();
        var client = new UserClient(node);
        var outcome = await EndpointRound.RunAsync(node, run.Endpoints, (endpoint, each) => ask(client, endpoint, each), ct);
        if (outcome.Answer is Answer.NotChanged refused)
        {
            await run.Error.WriteLineAsync($"{run.Name}: {refused.Detail}");
            return ExitCode.Refused;
        }
        return outcome.Answer is null ? await run.FailAsync(outcome, Unknown, Refused) : ExitCode.Done;
    }

    private static async Task PrintAsync(TextWriter output, IReadOnlyList<User> users)
    {
        foreach (var user in users)
        {
            string[] permissions =
            [
                .. user.Read.Select(keys => $"read '{keys}'"),
                .. user.Write.Select(keys => $"write '{keys}'"),
                .. user.Admin.Select(keys => $"admin '{keys}'"),
            ];
            await output.WriteLineAsync(Printable.Line($"{user.Name,-16} {string.Join("  ", permissions)}"));
        }
    }

    private static Argument<string> Name() => new("NAME") { Description = "Name of the user" };

    private sealed class PermissionOptions
    {
        private readonly Option<string[]> read = Keys(
            "--read",
            "Let the user read the key or name P, and all in the folder P/. P* means all that begin with P, and \"\" all. Can be repeated");

        private readonly Option<string[]> write = Keys("--write", "Like --read, and let the user write them");

        private readonly Option<string[]> admin =
            Keys("--admin", "Like --write, and let the user manage the users for these keys. With \"\", also the members");

        public Option[] All => [read, write, admin];

        /// <exception cref="UsageException">The name or a permission is invalid, or there is no permission.</exception>
        public User UserOf(string name, ParseResult parsed)
        {
            var user = new User
            {
                Name = name,
                Read = parsed.GetValue(read)!,
                Write = parsed.GetValue(write)!,
                Admin = parsed.GetValue(admin)!,
            };
            return user.Problem is { } wrong ? throw new UsageException(wrong) : user;
        }

        private static Option<string[]> Keys(string name, string description) =>
            new(name) { Description = description, HelpName = "P", DefaultValueFactory = _ => [] };
    }
}
