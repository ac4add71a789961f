using System.Text.Json.Nodes;
using Paxos.Actors;
using Paxos.Coordination;
using Paxos.Node.Http;
using Paxos.Node.Tests.Processes;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Http;

public sealed class LockHttpTests(RealNode node) : IClassFixture<RealNode>, IAsyncLifetime, IDisposable
{
    private const string Ann = "the secret of Ann";
    private const string Bob = "the secret of Bob";

    private static readonly LockOptions Long = new() { Timeout = TimeSpan.FromHours(1) };

    private readonly string name = $"{Guid.NewGuid():N}";
    private readonly HttpClient http = new();
    private HttpServer server = null!;

    public async Task InitializeAsync() => server = await ServeAsync(node.Paxos);

    public Task DisposeAsync() => server.DisposeAsync().AsTask();

    public void Dispose() => http.Dispose();

    [Fact]
    public async Task Callers_over_HTTP_and_in_NET_share_one_queue_and_their_tokens_grow()
    {
        var first = await node.Paxos.Lock(name, Long).AcquireAsync();
        var second = SendAsync("POST", "timeout=1h&wait=true&holder=web1", Ann);
        await WaitersAsync(1);
        var third = node.Paxos.Lock(name, Long).AcquireAsync();
        await WaitersAsync(2);

        await first.DisposeAsync();

        var (status, held) = await second;
        Assert.Equal((200, 2880), (status, (double)held["validFor"]!));
        Assert.StartsWith("web1/", (await ListedAsync())!.Holder);
        Assert.False(third.IsCompleted);
        await SendAsync("DELETE", $"ticket={held["ticket"]}", Ann);
        await using var last = await third;
        Assert.InRange((ulong)held["token"]!, first.Token + 1, last.Token - 1);
    }

    [Fact]
    public async Task A_ticket_and_an_owner_without_the_secret_change_no_claim()
    {
        var (_, held) = await SendAsync("POST", "timeout=1h", Ann);
        var (_, queued) = await SendAsync("POST", "timeout=1h&wait=1ms", Bob);
        var before = (await ListedAsync())!;

        foreach (var owner in (string[])[before.Holder!, before.Waiters[0]])
        {
            Assert.Equal(409, (await SendAsync("POST", $"holder={owner}", owner)).Status);
            Assert.Equal(409, (await SendAsync("POST", "", owner.Split('/')[1])).Status);
            foreach (var claim in (JsonNode[])[held, queued])
            {
                Assert.Equal(410, (await SendAsync("PUT", $"ticket={claim["ticket"]}", owner)).Status);
                Assert.False(await ReleaseAsync(claim, owner));
            }
        }

        Assert.False(await ReleaseAsync(held, Bob));
        Assert.Equivalent(before, await ListedAsync());
        Assert.True(await ReleaseAsync(queued, Bob));
        Assert.Equal((before.Holder, 0), ((await ListedAsync())!.Holder, (await ListedAsync())!.Waiting));
    }

    [Fact]
    public async Task A_repeated_request_keeps_the_claim_and_a_late_one_does_not_reach_the_next_claim_of_the_secret()
    {
        var (_, first) = await SendAsync("POST", "timeout=1h", Ann);
        Assert.Equal($"{first}", $"{(await SendAsync("POST", "timeout=1h", Ann)).Body}");
        Assert.Equal($"{first}", $"{(await SendAsync("PUT", $"ticket={first["ticket"]}", Ann)).Body}");
        Assert.True(await ReleaseAsync(first, Ann));
        Assert.Equal(410, (await SendAsync("PUT", $"ticket={first["ticket"]}", Ann)).Status);
        Assert.Null(await ListedAsync());
        var (_, second) = await SendAsync("POST", "timeout=1h", Ann);
        await SendAsync("POST", "timeout=1h&wait=1ms", Bob);

        Assert.False(await ReleaseAsync(first, Ann));

        Assert.Equal((ulong)second["token"]!, (await ListedAsync())!.Token);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_caller_that_disappears_leaves_the_queue()
    {
        await using var held = await node.Paxos.Lock(name, Long).AcquireAsync();

        await Eventually.HoldsAsync(async () => (await SendAsync("POST", "timeout=1s&wait=true", Ann)).Status == 423, () => "no place");

        await WaitersAsync(0);
        Assert.True(held.IsHeld);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task An_ended_leader_loses_its_leadership_and_stays_until_it_resigns()
    {
        var election = node.Paxos.Election(name, new LockOptions { Timeout = TimeSpan.FromSeconds(20) });
        await using var leader = await election.CampaignAsync("old");
        var next = node.Paxos.Election(name, Long).CampaignAsync("new");

        var run = await CommandLineRun.Of("end", "election", name, $"{leader.Token}", "--endpoints", server.Url);

        Assert.Equal(0, run.ExitCode);
        await Eventually.HoldsAsync(() => Task.FromResult(leader.Lost.IsCancellationRequested), () => "the leader goes on");
        Assert.False(next.IsCompleted);
        await leader.ResignAsync();
        await using var successor = await next;
        Assert.True(successor.Token > leader.Token);
    }

    [Theory]
    [InlineData("POST", "", null, "Paxos-Lock-Secret is missing")]
    [InlineData("POST", "", "12345", "fewer than 16 characters")]
    [InlineData("POST", "timeout=0.5", Ann, "between 1 second and 1 day")]
    [InlineData("POST", "timeout=2d", Ann, "between 1 second and 1 day")]
    [InlineData("POST", "timeout=15000", Ann, "needs a unit")]
    [InlineData("POST", "wait=soon", Ann, "wait: 'soon'")]
    [InlineData("POST", "ttl=5", Ann, "Nothing was applied")]
    [InlineData("PUT", "", Ann, "ticket is missing")]
    [InlineData("PUT", "ticket=7", Ann, "is no ticket")]
    [InlineData("PUT", "ticket=7.1.aHR0cA", Ann, "is no ticket")]
    [InlineData("PUT", "ticket=7.15000.aHR0cA&timeout=1h", Ann, "Nothing was applied")]
    [InlineData("DELETE", "ticket=null", Ann, "is no ticket")]
    public async Task A_wrong_input_is_named_and_takes_no_lock(string method, string query, string? secret, string detail)
    {
        var (status, problem) = await SendAsync(method, query, secret);

        Assert.Equal(400, status);
        Assert.Contains(detail, (string)problem["detail"]!);
        Assert.Null(await ListedAsync());
    }

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData("paxos.leases = off", 2, "this cluster has no locks. Remove the setting paxos.leases = off", "because paxos.leases is off")]
    [InlineData("paxos.leases = on, paxos.log.newest-rules = 14", 0, "", "has no holder")]
    public async Task Locks_and_their_ending_need_the_leases_but_no_new_rules(string settings, int code, string ofLock, string ofEnd)
    {
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, settings);
        await using var other = await ServeAsync(cluster["a"]);

        // The command runs in the process of the tests, whose other children must not be awaited.
        var locked = await CommandLineRun.Of("lock", name, "--endpoints", other.Url, "--no-wait-for-children", "true");
        var ended = await CommandLineRun.Of("end", "lock", name, "1", "--endpoints", other.Url);

        Assert.Equal(code, locked.ExitCode);
        Assert.Contains(ofLock, locked.Error);
        Assert.Contains(ofEnd, ended.Error);
    }

    [Fact]
    public async Task The_CLI_releases_a_claim_that_was_ended_before_its_command_began_and_asks_again()
    {
        using var client = new NodeClient();
        await using var claim = new LockClaim(client, [new Uri(server.Url)], name, Long.Timeout);
        await claim.AskAsync(TimeSpan.Zero, default);
        var ended = claim.Token;
        await LeaseEnding.EndAsync(node.Paxos, LeaseNames.Of(LeaseNames.Lock, name), ended, default);

        var code = await new LockWait(claim, name, _ => { }, "").AcquireAsync(wait: null, default).WaitAsync(Eventually.Bound);

        Assert.Equal((ExitCode.Done, true), (code, claim.Token > ended));
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task At_the_quota_the_CLI_is_refused_and_does_not_wait()
    {
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, "paxos.leases = on, paxos.quota-bytes = 20000");
        await using var other = await ServeAsync(cluster["a"]);
        using var client = new NodeClient();
        var (code, told) = (ExitCode.Done, "");

        for (var number = 0; code == ExitCode.Done; number++)
        {
            await using var claim = new LockClaim(client, [new Uri(other.Url)], $"{number}", Long.Timeout);
            code = await new LockWait(claim, name, line => told = line, "").AcquireAsync(wait: null, default).WaitAsync(Eventually.Bound);
            claim.LeaveToExpire();
        }

        Assert.Equal((ExitCode.Refused, true), (code, told.Contains("quota", StringComparison.Ordinal)));
    }

    private static Task<HttpServer> ServeAsync(PaxosExtension paxos) =>
        HttpServer.StartAsync(new(new HostPort("127.0.0.1", 0), new StandInDecisions(), paxos.Registers, _ => { }) { Lists = paxos });

    private async Task<(int Status, JsonNode Body)> SendAsync(string method, string query, string? secret)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"{server.Url}/v1/locks/{name}?{query}");
        if (secret is not null)
            request.Headers.Add(LockInputs.SecretHeader, secret);
        using var response = await http.SendAsync(request);
        return ((int)response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync())!);
    }

    private async Task<bool> ReleaseAsync(JsonNode claim, string secret) =>
        (bool)(await SendAsync("DELETE", $"ticket={claim["ticket"]}", secret)).Body["released"]!;

    private async Task<LeaseListItem?> ListedAsync() => (await node.Paxos.ListLocksAsync(name)).Items.SingleOrDefault();

    private Task WaitersAsync(int count) =>
        Eventually.HoldsAsync(async () => (await ListedAsync())?.Waiting == count, () => $"the queue does not have {count} owners");
}
