using Paxos.Actors;
using Paxos.Actors.Users;
using Paxos.Coordination;

namespace Paxos.Node.Tests.Compatibility;

internal sealed class SampleLeases : ISampleData
{
    public static readonly LockOptions Options = new() { Timeout = TimeSpan.FromDays(1) };

    public PaxosSetup Add(PaxosSetup setup) => setup;

    // The leader never resigns.
    public Task WriteAsync(PaxosExtension paxos, string stage) => paxos.Election(stage, Options).CampaignAsync($"holder of {stage}");

    public async Task PadAsync(PaxosExtension paxos) => await (await paxos.Lock("padding", Options).AcquireAsync()).DisposeAsync();

    public async Task<List<string>> ReadAsync(PaxosExtension paxos, string stage)
    {
        var leader = await paxos.Election(stage).GetLeaderAsync().WaitAsync(Processes.Eventually.Bound);
        return [$"lease {stage}: {leader?.Value}, token {leader?.Token}"];
    }
}

internal sealed class SampleUsers : ISampleData
{
    private readonly UserDirectory users = new(TimeSpan.FromHours(1), TimeProvider.System);

    public PaxosSetup Add(PaxosSetup setup) => setup.WithUsers(users);

    public async Task WriteAsync(PaxosExtension paxos, string stage)
    {
        var kept = new User { Name = $"{stage}-kept", TokenHash = Token.Hash(TokenOf(stage)), Read = ["r/"], Write = ["w/", "x/"], Admin = ["a/"] };
        var removed = new User { Name = $"{stage}-removed", Read = [""] };
        foreach (var change in (UserChange[])[new(kept.Name, null, kept), new(removed.Name, null, removed), new(removed.Name, removed, null)])
            Assert.True(await users.ChangeAsync(change, CancellationToken.None));
    }

    public Task PadAsync(PaxosExtension paxos) => users.ChangeAsync(new UserChange("padding", null, null), CancellationToken.None);

    public async Task<List<string>> ReadAsync(PaxosExtension paxos, string stage)
    {
        var all = await users.ReadAsync(CancellationToken.None);
        var (owner, _) = await users.AuthenticateAsync(TokenOf(stage), null, mayBeRemoved: false, CancellationToken.None);
        return
        [
            .. all.Values.Where(user => user.Name.StartsWith(stage, StringComparison.Ordinal)).Select(user =>
                $"user {user.Name}: read {string.Join(' ', user.Read)}, write {string.Join(' ', user.Write)}, admin {string.Join(' ', user.Admin)}"),
            $"token of {stage}: user {owner?.Name}",
        ];
    }

    private static string TokenOf(string stage) => $"{stage}-kept.sample";
}
