using System.Reflection;
using Akka.Coordination;
using Paxos.Actors;
using Paxos.Actors.Monitoring;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests.Cancellation;

/// <summary>A canceled call ends at once, and leaves nothing behind. The caller is the member "a" or the client "app".</summary>
public sealed class CancellationSpec
{
    private const string Lease = $$"""
        {{PaxosLease.ConfigPath}} {
          lease-class = "Paxos.Coordination.PaxosLease, Paxos.Coordination"
          heartbeat-timeout = 10m
          heartbeat-interval = 1m
          lease-operation-timeout = 1s
        }
        """;

    private static readonly TimeSpan AtOnce = TimeSpan.FromMilliseconds(1), Second = TimeSpan.FromSeconds(1);

    // Longer than two operation timeouts, so the first attempt of a withdrawal fails too.
    private static readonly TimeSpan LongOutage = TimeSpan.FromSeconds(13), Recovery = TimeSpan.FromSeconds(10);
    private static readonly string Settings = $$"""
        {{SpecJournal.Default}}
        {{Lease}}
        paxos.client.operation-timeout = 5s
        """;

    private static readonly PaxosSetup Setup = PaxosSetup.Empty.WithMachine(OpenSessions.Name, () => new OpenSessions());

    public enum Outage
    {
        None,
        BeforeTheCalls,
        AsTheCallsBegin,
        AnswersAreLost,
        WhileTheCallsWait,
    }

    public static TheoryData<string> Callers => ["a", "app"];

    public static IEnumerable<object[]> Situations =>
        from caller in (string[])["a", "app"]
        from outage in Enum.GetValues<Outage>()
        from cancelAfterMs in (int[])[0, 1000]
        select new object[] { caller, outage, cancelAfterMs };

    [Fact]
    public void The_table_has_every_public_call_that_takes_a_token()
    {
        var rows = CancelableCalls.OfEveryApp.Concat(CancelableCalls.OfMembers).Select(call => call.Method).Concat(CancelableCalls.Offline);
        var overloads = typeof(IPaxos).Assembly.ExportedTypes.Concat(typeof(ILock).Assembly.ExportedTypes)
            .SelectMany(CallsOf)
            .CountBy(method => $"{method.DeclaringType!.Name.Split('`')[0]}.{method.Name}")
            .ToDictionary();

        Assert.Empty(overloads.Where(method => rows.Count(row => row == method.Key) < method.Value).Select(method => method.Key));
        Assert.Empty(rows.Except(overloads.Keys));
    }

    [Fact]
    public Task The_calls_of_a_client_end_at_once_if_an_outage_begins_while_they_wait() =>
        Canceled_calls_end_at_once_and_leave_nothing_behind("app", Outage.WhileTheCallsWait, cancelAfterMs: 1000);

    [Theory]
    [MemberData(nameof(Situations))]
    [Trait("Tier", "ci")]
    public Task Canceled_calls_end_at_once_and_leave_nothing_behind(string caller, Outage outage, int cancelAfterMs) =>
        RunAsync(caller, async (cluster, app) =>
        {
            using var cancellation = new CancellationTokenSource();
            var calls = await BeginAsync(cluster, app, caller, outage, cancellation.Token);
            if (cancelAfterMs > 0)
                await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(cancelAfterMs));
            var open = calls.FindAll(each => !each.Task.IsCompleted);
            var isEarly = cancelAfterMs == 0 && outage != Outage.WhileTheCallsWait;
            Assert.Empty(calls.Except(open).Where(each => each.Call.Waits || (isEarly && !each.Call.IsLocal)).Select(Describe));

            Cancel(cancellation);
            await VirtualTime.DelayAsync(AtOnce);

            Assert.Empty(open.Where(each => !HasEnded(each)).Select(Describe));
            if (outage != Outage.None)
                await VirtualTime.DelayAsync(LongOutage);
            if (outage == Outage.WhileTheCallsWait)
                Assert.Contains("place behind taken", await CancelingApp.LeftoversAsync(cluster));
            if (outage == Outage.AnswersAreLost)
                Assert.Contains("session of the registers", await CancelingApp.LeftoversAsync(cluster));
            cluster.Network.Heal();
            await VirtualTime.DelayAsync(Recovery);
            await app.ReleaseAsync();
            Assert.Empty(await CancelingApp.LeftoversAsync(cluster));
        });

    [Theory]
    [MemberData(nameof(Callers))]
    [Trait("Tier", "ci")]
    public Task Calls_with_a_canceled_token_end_at_once_during_an_outage(string caller) => RunAsync(caller, async (cluster, app) =>
    {
        var calls = await BeginAsync(cluster, app, caller, Outage.BeforeTheCalls, new CancellationToken(canceled: true));
        await VirtualTime.DelayAsync(AtOnce);
        Assert.Empty(calls.Where(each => !HasEnded(each)).Select(Describe));
    });

    [Theory]
    [MemberData(nameof(Callers))]
    [Trait("Tier", "ci")]
    public Task An_orderly_stop_waits_for_the_release_of_canceled_calls(string caller) => RunAsync(caller, async (cluster, app) =>
    {
        await app.ReleaseAsync();
        using var cancellation = new CancellationTokenSource();
        var ct = cancellation.Token;
        List<Task> calls = [app.Lock("taken").AcquireAsync(ct), app.Election("taken").CampaignAsync("me", ct)];
        await VirtualTime.DelayAsync(Second);
        cluster.Network.Isolate(caller);
        calls.AddRange(app.Store.OpenSessionAsync(CancelingApp.Timeout, ct), app.Machine.OpenSessionAsync(CancelingApp.Timeout, ct));
        Cancel(cancellation);
        await VirtualTime.DelayAsync(AtOnce);
        Assert.All(calls, call => Assert.True(call.IsCanceled));

        var stop = cluster.StopAsync(caller);
        await VirtualTime.DelayAsync(Second / 5);
        Assert.False(stop.IsCompleted);
        cluster.Network.Heal();
        await stop;

        await cluster.ReadyAsync(except: "a");
        Assert.Empty(await CancelingApp.LeftoversAsync(cluster));
    });

    [Theory]
    [MemberData(nameof(Callers))]
    [Trait("Tier", "ci")]
    public Task A_canceled_watch_skips_the_events_that_have_arrived(string caller) => RunAsync(caller, async (_, app) =>
    {
        foreach (var key in (string[])["list/1", "list/2", "list/3"])
            await app.Paxos.Register<int>(key).WriteAsync(1);
        using var cancellation = new CancellationTokenSource();
        await using var events = app.Store.WatchAsync("list/", isPrefix: true, ct: cancellation.Token).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());

        Cancel(cancellation);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => events.MoveNextAsync().AsTask());
    });

    // The lease of Akka.NET takes no token. Its operation timeout cancels the same calls.
    [Theory]
    [MemberData(nameof(Callers))]
    [Trait("Tier", "ci")]
    public Task A_request_for_a_lease_ends_at_its_timeout_and_leaves_no_lease(string caller) => RunAsync(caller, async (cluster, _) =>
    {
        var lease = LeaseProvider.Get(cluster.System(caller)).GetLease("reports", PaxosLease.ConfigPath, caller);
        LoseAnswers(cluster, caller);
        var request = lease.Acquire();
        await VirtualTime.DelayAsync(Second + AtOnce);

        Assert.IsType<LeaseTimeoutException>(request.Exception?.InnerException);
        await VirtualTime.DelayAsync(LongOutage);
        cluster.Network.Heal();
        await VirtualTime.DelayAsync(Recovery);
        Assert.Empty((await cluster["b"].ListLeasesAsync()).Items);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_canceled_backup_of_the_last_copy_writes_nothing() => RunAsync("a", async (cluster, app) =>
    {
        File.Delete(Path.Combine(cluster.DirectoryOf("a"), "identity"));
        await cluster.UntilAsync(() => app.Node.Status.State == NodeState.Failed, "a has failed");
        using var destination = new MemoryStream();

        var backup = app.Node.BackupLastCopyAsync(destination, new CancellationToken(canceled: true));
        await VirtualTime.DelayAsync(AtOnce);

        Assert.Equal((TaskStatus.Canceled, 0), (backup.Status, destination.Length));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_canceled_restore_ends_before_it_has_read_the_backup() => RunAsync("a", async (cluster, app) =>
    {
        var (file, directory) = ($"{cluster.DirectoryOf("a")}.backup", $"{cluster.DirectoryOf("a")}-restored");
        using (var destination = File.Create(file))
            await app.Node.BackupAsync(destination);
        var canceled = new CancellationToken(canceled: true);

        Assert.True(PaxosBackup.RestoreAsync(file, directory, new("a"), "trial", ct: canceled).IsCanceled);
        Assert.True(PaxosBackup.RestoreAsync(file, directory, new RestoreOptions { Replace = true }, new("a"), ct: canceled).IsCanceled);
        Assert.False(Directory.Exists(directory));
    });

    private static Task RunAsync(string caller, Func<SimulatedCluster, CancelingApp, Task> spec) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(settings: Settings, setup: Setup);
        await spec(cluster, await CancelingApp.StartAsync(cluster, caller is "app" ? cluster.StartApp(more: Settings) : cluster[caller]));
    });

    private static async Task<List<(CancelableCall Call, Task Task)>> BeginAsync(
        SimulatedCluster cluster, CancelingApp app, string caller, Outage outage, CancellationToken ct)
    {
        if (outage is Outage.BeforeTheCalls or Outage.AsTheCallsBegin)
            cluster.Network.Isolate(caller);
        if (outage == Outage.BeforeTheCalls)
            await VirtualTime.DelayAsync(4 * Second, CancellationToken.None);
        if (outage == Outage.AnswersAreLost)
            LoseAnswers(cluster, caller);
        var rows = CancelableCalls.OfEveryApp.Concat(app.Paxos is PaxosExtension ? CancelableCalls.OfMembers : []);
        var calls = rows.Select(call => (call, CallAsync(call))).ToList();
        if (outage == Outage.WhileTheCallsWait)
        {
            await VirtualTime.DelayAsync(Second, CancellationToken.None);
            cluster.Network.Isolate(caller);
        }
        return calls;

        async Task CallAsync(CancelableCall call) => await call.Run(app, ct);
    }

    private static void LoseAnswers(SimulatedCluster cluster, string caller)
    {
        foreach (var node in cluster.Names.Where(node => node != caller))
            cluster.Network.CutOneWay(node, caller);
    }

    // CancelAsync would let the cluster run between the callbacks of the token.
    private static void Cancel(CancellationTokenSource source) => source.Cancel();

    private static bool HasEnded((CancelableCall Call, Task Task) each) => each.Call.IsLocal ? each.Task.IsCompleted : each.Task.IsCanceled;

    private static string Describe((CancelableCall Call, Task Task) each) =>
        $"{each.Call.Method}: {each.Task.Exception?.InnerException?.Message ?? $"{each.Task.Status}"}";

    // The row of an interface's method also covers the implementations.
    private static IEnumerable<MethodInfo> CallsOf(Type type) => type
        .GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly)
        .Where(method => method.GetParameters().Any(parameter => parameter.ParameterType == typeof(CancellationToken)))
        .Except(type.IsInterface ? [] : type.GetInterfaces().SelectMany(each => type.GetInterfaceMap(each).TargetMethods));
}
