using System.Diagnostics;
using System.Net;
using Paxos.Samples.Orders;
using Xunit.Abstractions;

namespace Paxos.Samples.Tests.Orders;

/// <summary>Deploys and operates the order service as docs/operations/app.md says.</summary>
[Trait("Tier", "ci")]
public sealed class DeploymentTests(ITestOutputHelper output)
{
    [Fact]
    public void The_sample_has_at_most_400_lines() => Assert.InRange(
        Directory.GetFiles(Path.Combine(Repository.Root, "src", "Samples", "Orders"), "*.cs").Sum(file => File.ReadLines(file).Count()),
        1,
        400);

    [UnixFact]
    public async Task No_request_to_the_other_copies_fails_during_a_rolling_restart()
    {
        await using var copies = new OrderCopies();
        await copies.StartAllAsync();
        await copies.UntilAsync(async () => await copies.TruckAsync("a") is not null);
        var handovers = 0;
        foreach (var node in OrderCopies.Names)
        {
            string[] others = [.. OrderCopies.Names.Except([node])];
            var wasHolder = (await copies.TruckAsync(node))!.SentBy == node;
            using var done = new CancellationTokenSource();
            var load = Task.WhenAll(others.Concat(others).Select((other, i) => LoadAsync(copies, other, $"{node}{i}", done.Token)));
            var since = Stopwatch.StartNew();
            var exit = copies.TerminateAsync(node);
            await copies.UntilAsync(async () => (await copies.TruckAsync(others[0]))!.SentBy != node);
            if (wasHolder)
                output.WriteLine($"Handover {++handovers}: {since.ElapsedMilliseconds} ms from SIGTERM to the next holder's first write.");
            await exit;
            copies.Start(node);
            await copies.ReadyAsync(node);
            await done.CancelAsync();
            Assert.All(await load, rounds => Assert.NotEqual(0, rounds));
            Assert.Equal("ann", await copies.ClaimAsync(node, $"{node}0-0", "bob"));
        }
        Assert.NotEqual(0, handovers);
        Assert.DoesNotContain("stopped waiting", copies.Log);
        Assert.DoesNotContain("ends before the hosted services", copies.Log);
    }

    [Fact]
    public async Task An_operator_moves_a_journal_replaces_a_copy_and_restores_a_backup_with_the_CLI()
    {
        await using var copies = new OrderCopies();
        await copies.StartAllAsync("--Paxos:Journal=Sql");
        Assert.Equal("ann", await copies.ClaimAsync("a", "17", "ann"));
        Assert.Contains($"{copies.Url("b")}/paxos", await copies.PaxosAsync("status"));
        Assert.Contains("serves", await copies.PaxosAsync("health"));
        Assert.Contains("An app serves only", await copies.PaxosAsync("get truck", exitCode: 2));
        await AssertClosedAsync(copies);

        await copies.KillAsync("b");
        Assert.Contains("Moved", await copies.PaxosAsync("journal move b --to segments"));
        copies.Start("b");
        await copies.ReadyAsync("b");

        await copies.KillAsync("c");
        copies.Start("c", "--Paxos:DataDirectory=c2", "--Paxos:Join=true");
        await copies.UntilAsync(async () => (await copies.PaxosAsync("status")).Contains("Waiting to be made a member"));
        await copies.PaxosAsync("members replace c");
        await copies.ReadyAsync("c");
        Assert.Contains("changed the members: replace c", copies.Log);

        await copies.PaxosAsync("backup orders.backup");
        foreach (var node in OrderCopies.Names)
            await copies.KillAsync(node);
        await copies.PaxosAsync("restore orders.backup --replace --id a --data a2");
        copies.Start("a", "--Paxos:DataDirectory=a2");
        await copies.ReadyAsync("a");
        Assert.Equal("ann", await copies.ClaimAsync("a", "17", "bob"));
    }

    private static async Task AssertClosedAsync(OrderCopies copies)
    {
        Assert.Contains("policy 'operators'", await copies.PaxosAsync("members remove c", exitCode: 1, token: "wrong"));
        string[] routes =
        [
            "v1/status", "v1/backup", "v1/init", "v1/members", "v1/leader", "v1/healing", "v1/accept-results", "health/ready", "V1/Backup/",
        ];
        foreach (var route in routes)
        {
            using var anonymous = await copies.Http.GetAsync($"{copies.Url("a")}/paxos/{route}");
            Assert.Equal(HttpStatusCode.Unauthorized, anonymous.StatusCode);
        }
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{copies.Url("a")}/paxos/v1/leader")
        {
            Headers = { { "Authorization", $"Bearer {OrderCopies.Token}" }, { "Origin", "https://other.example" } },
        };
        using var foreign = await copies.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.Forbidden, foreign.StatusCode);
    }

    private static async Task<int> LoadAsync(OrderCopies copies, string node, string prefix, CancellationToken done)
    {
        var round = 0;
        for (; !done.IsCancellationRequested; round++)
        {
            Assert.Equal("ann", await copies.ClaimAsync(node, $"{prefix}-{round}", "ann"));
            using var put = await copies.Http.PutAsJsonAsync(
                $"{copies.Url(node)}/settings", new ShopSettings(true), CancellationToken.None);
            Assert.Equal("", await put.Content.ReadAsStringAsync(CancellationToken.None));
            Assert.Equal(HttpStatusCode.NoContent, put.StatusCode);
            Assert.NotNull(await copies.TruckAsync(node));
        }
        return round;
    }
}
