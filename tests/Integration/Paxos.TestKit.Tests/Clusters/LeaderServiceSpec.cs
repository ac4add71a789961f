using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Coordination;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;
using static Paxos.TestKit.Tests.Clusters.LeaderApp;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class LeaderServiceSpec
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData("method")]
    [InlineData("timeout")]
    [InlineData("constructor")]
    [InlineData("disposal")]
    [InlineData("callback")]
    public Task A_failure_is_logged_and_the_service_runs_again(string thrower) => VirtualTime.RunAsync(async () =>
    {
        Exception failure = thrower == "timeout" ? new TaskCanceledException("Oops") : new FormatException("Oops");
        var script = new Script(async (_, ct) =>
        {
            ct.Register(() => Throw("callback"));
            Throw("method");
            Throw("timeout");
            await Task.Delay(Timeout.Infinite, ct);
        })
        {
            OnCreated = () => Throw("constructor"),
            OnDisposed = () => Throw("disposal"),
        };
        await using var cluster = await StartAsync(script, onClients: false, nodes: 2);
        await cluster.UntilAsync(() => script.Created > 0, "a term begins");
        cluster.Pause("b");
        await Task.Delay(20 * Second);
        cluster.Resume("b");

        await cluster.UntilAsync(() => script.Created > 1 && Errors().Any(), "the next term begins", 60 * Second);
        Assert.Contains(Errors(), error => error.GetBaseException() == failure);

        IEnumerable<Exception> Errors() => cluster.Names.SelectMany(cluster.LogOf)
            .Where(line => $"{line.Message}".StartsWith("Job has failed", StringComparison.Ordinal))
            .Select(line => line.Cause);

        void Throw(string place)
        {
            if (place == thrower)
                throw failure;
        }
    });

    [Fact]
    public Task A_service_takes_the_timeout_and_the_value_of_its_election() => VirtualTime.RunAsync(async () =>
    {
        var script = new Script((_, ct) => Task.Delay(Timeout.Infinite, ct));
        await using var cluster = await HostedCluster.StartAsync(nodes: 3, app =>
        {
            var node = app.Configuration["Paxos:Node"]!;
            AddNode(app.Services, isClient: false).AddSingleton(script).AddSingleton(node)
                .AddLeaderService<Job>("job", new LockOptions { Timeout = 60 * Second }, $"https://{node}");
            Assert.Throws<ArgumentException>(() => app.Services.AddLeaderService<Job>("job"));
        });
        await cluster.UntilAsync(() => script.Runs.Count == 1, "a term begins");
        var first = script.Runs[0].Process;
        Assert.Equal($"https://{first}", (await cluster["a"].Election("job").GetLeaderAsync())!.Value);

        await cluster.CrashAsync(first);

        await Task.Delay(40 * Second);
        Assert.Single(script.Runs);
        await cluster.UntilAsync(() => script.Runs.Count == 2, "the next term begins");
    });

    [Fact]
    public Task The_pause_grows_to_its_limit_and_a_healthy_term_resets_it() => VirtualTime.RunAsync(async () =>
    {
        List<CancellationToken> tokens = [];
        var script = new Script(async (_, ct) =>
        {
            tokens.Add(ct);
            await Task.Delay(tokens.Count == 8 ? 61 * Second : TimeSpan.Zero, ct);
            throw new FormatException("Oops");
        });
        await using var cluster = await StartAsync(script, onClients: false, nodes: 1);
        await cluster.UntilAsync(() => script.Runs.Count == 10, "ten terms begin", 200 * Second);

        var pauses = script.Runs.Zip(script.Runs.Skip(1), (run, next) => (int)(next.Began - run.Ended!.Value).TotalSeconds);
        Assert.Equal([1, 2, 4, 8, 16, 30, 30, 1, 2], pauses);
        Assert.All(tokens[..9], token => Assert.True(token.IsCancellationRequested));
        Assert.Equal(10, script.Created);
        Assert.InRange(script.Disposed, 9, 10);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task After_a_failure_the_leadership_passes_on(bool onClients) => VirtualTime.RunAsync(async () =>
    {
        var failure = new TaskCompletionSource();
        var script = new Script((_, ct) => failure.Task.WaitAsync(ct));
        await using var cluster = await StartAsync(script, onClients);
        await Task.Delay(2 * Second);
        var first = Interlocked.Exchange(ref failure, new TaskCompletionSource());
        first.SetException(new FormatException("Oops"));

        await cluster.UntilAsync(() => script.Runs.Count == 2, "another term begins", 2 * Second);
        Assert.NotEqual(script.Runs[0].Process, script.Runs[1].Process);
    });

    [Fact]
    public Task A_method_that_returns_runs_once_in_each_term() => VirtualTime.RunAsync(async () =>
    {
        var script = new Script((_, _) => Task.CompletedTask);
        await using var cluster = await StartAsync(script, onClients: false);
        await Task.Delay(20 * Second);
        var leader = Assert.Single(script.Runs).Process;
        Assert.Single(cluster.LogOf(leader), line => $"{line.Message}".Contains("returned by itself", StringComparison.Ordinal));
        Assert.Equal(0, script.Disposed);

        await cluster.StopAsync(leader);
        await cluster.UntilAsync(() => script.Runs.Count == 2, "the next term begins", Second);
        Assert.Equal(1, script.Disposed);
    });

    [Fact]
    public Task After_a_loss_no_second_run_begins_while_the_first_ignores_its_token() => VirtualTime.RunAsync(async () =>
    {
        var end = new TaskCompletionSource();
        CancellationToken token = default;
        var script = new Script((_, ct) =>
        {
            token = ct;
            return end.Task;
        });
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app => AddNode(app.Services, isClient: false));
        await cluster.CrashAsync("a");
        await cluster.StartAppAsync("x", app => AddJob(AddNode(app.Services, isClient: true), script, "x"));
        await Task.Delay(10 * Second);
        cluster.Start("a");
        await cluster.UntilAsync(() => script.Runs.Count == 1, "the campaign outlasts the outage");

        await cluster.CrashAsync("a");
        await cluster.UntilAsync(() => token.IsCancellationRequested, "the loss cancels the token", 15 * Second);
        cluster.Start("a");
        await Task.Delay(30 * Second);
        Assert.Single(script.Runs);
        Assert.Null(await cluster["a"].Election("job").GetLeaderAsync());
        end.SetResult();
        await cluster.UntilAsync(() => script.Runs.Count == 2, "it campaigns again", Second);
    });

    // The method takes longer than the node waits for the services before AddAkka, and than the lease lasts without a renewal.
    [Theory]
    [Trait("Tier", "ci")]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public Task A_stop_resigns_after_the_method_has_returned(bool onClients, bool isBeforeAkka) => VirtualTime.RunAsync(3, async () =>
    {
        var script = new Script(async (run, ct) =>
        {
            await Task.Delay(Timeout.Infinite, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(20 * Second, CancellationToken.None);
            await run.Paxos.Register<string>("last").WriteAsync(run.Process, CancellationToken.None);
        });
        await using var cluster = await StartAsync(script, onClients, isBeforeAkka: isBeforeAkka);
        await Task.Delay(2 * Second);
        var first = Assert.Single(script.Runs);

        await cluster.StopAsync(first.Process);
        await cluster.UntilAsync(() => script.Runs.Count == 2, "the next term begins", Second);
        Assert.InRange(script.Runs[1].Began - first.Ended!.Value, TimeSpan.Zero, Second);
        Assert.Equal(first.Process, (await script.Runs[1].Paxos.Register<string>("last").ReadAsync())?.Value);
    });

    [Theory]
    [InlineData(false, 2)]
    [InlineData(false, 3600)]
    [InlineData(true, 3600)]
    public Task After_the_shutdown_timeout_the_leadership_expires(bool onClients, int endsAfterSeconds) => VirtualTime.RunAsync(async () =>
    {
        var script = new Script(async (_, ct) =>
        {
            await Task.Delay(Timeout.Infinite, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(endsAfterSeconds * Second, CancellationToken.None);
        });
        await using var cluster = await StartAsync(
            script, onClients, more: services => services.Configure<HostOptions>(host => host.ShutdownTimeout = Second));
        await Task.Delay(2 * Second);
        var first = Assert.Single(script.Runs);

        await cluster.StopAsync(first.Process);
        await Task.Delay(5 * Second);
        Assert.Equal(first.Token, (await cluster[cluster.Up[0]].Election("job").GetLeaderAsync())?.Token);
        Assert.Contains(cluster.LogOf(first.Process), line => $"{line.Message}".Contains("ShutdownTimeout", StringComparison.Ordinal));
        await cluster.UntilAsync(() => script.Runs.Count == 2, "the next term begins", 15 * Second);
    });

    [Fact]
    public Task A_refused_campaign_is_repeated_after_a_growing_pause() => VirtualTime.RunAsync(async () =>
    {
        var script = new Script((_, _) => Task.CompletedTask);
        await using var cluster = await StartAsync(
            script, onClients: false, nodes: 1, more: services => services.AddSingleton<ICoordination, RefusingElection>());
        await Task.Delay(20 * Second);
        Assert.Equal(5, cluster.LogOf("a").Count(line => $"{line.Message}".Contains("No permission", StringComparison.Ordinal)));
    });

    [Fact]
    public Task A_class_runs_once_for_each_election_and_an_election_has_one_class() => VirtualTime.RunAsync(async () =>
    {
        var script = new Script((_, ct) => Task.Delay(Timeout.Infinite, ct));
        await using var cluster = await StartAsync(script, onClients: false, nodes: 1, more: services =>
        {
            services.AddLeaderService<Job>("job").AddLeaderService<Job>("other");
            Assert.Throws<ArgumentException>("election", () => services.AddLeaderService<ILeaderService>("job"));
        });
        await Task.Delay(2 * Second);
        Assert.Equal(2, script.Runs.Count);
        await cluster.StopAsync("a");
        Assert.Equal(2, script.Disposed);
    });

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Under_all_faults_no_two_runs_overlap_in_their_fenced_writes(bool onClients)
    {
        var (changes, losses, refusals) = (0, 0, 0);
        await VirtualTime.RunAsync(seeds: 10, async () =>
        {
            SortedList<ulong, ulong> tokenByVersion = [];
            var script = new Script(async (run, ct) =>
            {
                Assert.DoesNotContain(run.Script.Runs, other => other != run && other.Paxos == run.Paxos && other.Ended is null);
                while (!ct.IsCancellationRequested)
                {
                    // Like a call over the network, the work and its write go on after a loss.
                    await Task.Delay(Second, CancellationToken.None);
                    var fenced = new RegisterOptions { FencingToken = run.Token };
                    var written = await run.Paxos.Register<ulong>("work").PutAsync(run.Token, fenced, CancellationToken.None);
                    tokenByVersion.Add(written!.Version, run.Token);
                }
            });
            await using var cluster = await StartAsync(script, onClients);
            await cluster.ExploreAsync(FaultKinds.All, 40 * Second);

            var count = tokenByVersion.Count;
            await cluster.UntilAsync(() => tokenByVersion.Count > count, "the job goes on", 60 * Second);
            Assert.Equal(tokenByVersion.Values.Order(), tokenByVersion.Values);
            Assert.All(script.Runs, run => Assert.True(run.Failure is null or PaxosException, $"{run.Failure}"));
            Interlocked.Add(ref changes, tokenByVersion.Values.Distinct().Count() - 1);
            Interlocked.Add(ref losses, script.Runs.Select(run => run.Process).Distinct().SelectMany(cluster.LogOf)
                .Count(line => $"{line.Message}".StartsWith("Job has lost", StringComparison.Ordinal)));
            Interlocked.Add(ref refusals, script.Runs.Count(run => run.Failure is StaleFencingTokenException));
        });
        Assert.True(
            changes > 0 && losses > 0 && refusals > 0,
            $"The faults caused {changes} changes of the leader, {losses} losses during a run, and {refusals} refused writes.");
    }

    private sealed class RefusingElection : ICoordination, IElection
    {
        public string Name => "job";

        public IElection Election(string name, LockOptions? options) => this;

        public Task<ILeadership> CampaignAsync(string value, CancellationToken ct) =>
            throw new NotAppliedException(NotAppliedReason.Forbidden, "No permission");

        public ILock Lock(string name, LockOptions? options) => throw new NotSupportedException();

        public Task<ElectedLeader?> GetLeaderAsync(CancellationToken ct) => throw new NotSupportedException();

        public IAsyncEnumerable<ElectedLeader?> ObserveAsync(CancellationToken ct) => throw new NotSupportedException();
    }
}
