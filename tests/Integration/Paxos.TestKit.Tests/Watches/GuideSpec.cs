using System.Text;
using Microsoft.Data.Sqlite;
using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Watches;

/// <summary>The guide's projection, outbox and timer do what it says.</summary>
public sealed class GuideSpec
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData("watches.md", "PriceTable.cs")]
    [InlineData("watches.md", "Account.cs")]
    [InlineData("state-machines.md", "Seats.cs")]
    public void The_guide_shows_the_tested_code(string page, string file)
    {
        var code = File.ReadAllText(Path.Combine(Repository.Root, "tests", "Integration", "Paxos.TestKit.Tests", "Watches", file));
        var shown = code.Split(".Watches;\n\n")[1].Replace("internal ", "", StringComparison.Ordinal);
        Assert.Contains($"{shown}```", File.ReadAllText(Path.Combine(Repository.Root, "docs", "guide", page)), StringComparison.Ordinal);
    }

    // No watch reports the row "prices/stray", so only a reset removes it.
    [Theory]
    [InlineData(100, "prices/milk=2 prices/stray=0 prices/sugar=4")]
    [InlineData(1, "prices/milk=2 prices/sugar=4")]
    public Task The_projection_resumes_at_its_position_or_begins_again(int history, string rows) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, $"paxos.log.watch-history-events = {history}");
        using var db = new SqliteConnection("Data Source=:memory:");
        db.Open();
        await cluster["a"].Register<int>("prices/tea").WriteAsync(3);
        await FollowUntilAsync(cluster["a"], "prices/tea=3");

        Run("INSERT INTO prices VALUES ('prices/stray', '0')");
        await cluster["a"].Register<int>("prices/milk").WriteAsync(2);
        await cluster["a"].Registers.TransactAsync(
            new() { Then = [RegisterStep.Delete("prices/tea"), RegisterStep.Put("prices/sugar", Encoding.UTF8.GetBytes("4"))] });
        await cluster.RestartAsync("a");
        await cluster.ReadyAsync();

        await FollowUntilAsync(cluster.StartApp(), rows);

        async Task FollowUntilAsync(IPaxos paxos, string expected)
        {
            using var stop = new CancellationTokenSource();
            var following = new PriceTable(paxos, db).FollowAsync(stop.Token);
            await cluster.UntilAsync(
                () => Run("SELECT group_concat(key || '=' || value, ' ') FROM (SELECT * FROM prices ORDER BY key)") == expected, expected);
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => following);
        }

        string? Run(string sql)
        {
            using var command = new SqliteCommand(sql, db);
            return command.ExecuteScalar() as string;
        }
    });

    [Fact]
    public Task The_outbox_publishes_each_booking_without_any_history() => VirtualTime.RunAsync(async () =>
    {
        var setup = PaxosSetup.Empty.WithMachine("account", () => new Account());
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, "paxos.log.watch-history-events = 1", setup);
        var app = cluster.StartApp();
        var account = app.StateMachine<AccountCommand, Booking[]>("account");
        List<int> published = [];
        foreach (var amount in (int[])[1, 2, 3])
            await account.ApplyAsync(new Book(amount));

        // The node fails between the first publication and its trim.
        _ = Relay.RunAsync(app, PublishAsync, CancellationToken.None);
        await VirtualTime.DelayAsync(Minute);
        cluster.Start("a");
        await cluster.UntilAsync(() => published.Count == 6, "the relay publishes again");
        await account.ApplyAsync(new Book(4));

        await cluster.UntilAsync(async () => await account.QueryAsync(new Peek()) is [], "the outbox is empty");
        Assert.Equal([1, 2, 3, 1, 2, 3, 4], published);

        Task PublishAsync(Booking[] bookings)
        {
            published.AddRange(bookings.Select(booking => booking.Amount));
            return published.Count == 3 ? cluster.CrashAsync("a") : Task.CompletedTask;
        }
    });

    [Fact]
    public Task A_hold_expires_after_a_minute_although_the_leader_fails() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(setup: PaxosSetup.Empty.WithMachine("seats", () => new Seats()));
        var seats = cluster.StartApp().StateMachine<string, string>("seats");
        var expired = seats.WatchAsync("expired").Where(it => !it.IsReset).Select(it => it.Notification).Take(2).ToListAsync();
        var began = VirtualTime.Elapsed;
        Assert.Equal(["held", "held", "taken"], [await seats.ApplyAsync("7"), await seats.ApplyAsync("3"), await seats.ApplyAsync("7")]);

        await cluster.CrashAsync(await cluster.LeaderAsync(group: "seats"));

        Assert.Equal(["7", "3"], await expired);
        Assert.InRange(VirtualTime.Elapsed - began, Minute, 1.25 * Minute);
        Assert.Equal("held", await seats.ApplyAsync("7"));
    });
}
