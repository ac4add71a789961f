using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A watch that resumes after a stored position gets exactly the later events, or a reset.</summary>
public sealed class ResumedWatchSpec : IDisposable
{
    private static readonly PaxosSetup Setup = PaxosSetup.Empty.WithMachine("bell", () => new Bell()).WithMachine("gong", () => new Bell());

    private readonly string file = Path.GetTempFileName();

    public void Dispose() => File.Delete(file);

    [Fact]
    public Task Each_position_of_one_process_is_exact_in_each_other_one() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.registers { groups = 2, group-segments = 1 }", setup: Setup);
        IPaxos[] all = [cluster["a"], cluster["b"], cluster.StartApp()];
        await PutAsync(all[0], "k/1", "k/2", "k/3");
        await all[0].Registers.DeletePrefixAsync("k/");
        await PutAsync(all[0], "k/4");
        await BellOf(all[0]).ApplyAsync(3);
        await BellOf(all[0]).ApplyAsync(2);

        foreach (var (maker, reader) in all.SelectMany(maker => all.Select(reader => (maker, reader))))
        {
            var changes = await ChangesAsync(maker, after: WatchPosition.EndOf(0), 7);
            Assert.Equal(["Put k/1", "Put k/2", "Put k/3", "Delete k/1", "Delete k/2", "Delete k/3", "Put k/4"], changes.Select(Text));
            for (var i = 1; i < changes.Count; i++)
                Assert.Equal(changes[i..].Select(Text), (await ChangesAsync(reader, changes[i - 1].Position, 7 - i)).Select(Text));
            var rest = await reader.Registers.WatchBatchesAsync("k/", isPrefix: true, changes[0].Position).FirstAsync();
            Assert.Equal(["Put k/2", "Put k/3"], rest.Events.Select(Text));
            Assert.Equal(changes[2].Position, rest.Position);
            // A position between revisions serves all keys of its group, and one inside a revision only its own prefix.
            Assert.Equal("Delete k/1", Text(await reader.Registers.WatchAsync("k/1", isPrefix: false, rest.Position).FirstAsync()));
            Assert.True((await reader.Registers.WatchAsync("k/1", isPrefix: false, changes[0].Position).FirstAsync()).StartsReset);

            var rings = await BellOf(maker).WatchAsync("ring", after: WatchPosition.EndOf(0)).Take(5).ToListAsync();
            Assert.Equal([1, 2, 3, 1, 2], rings.Select(ring => ring.Notification));
            for (var i = 1; i < rings.Count; i++)
                Assert.Equal(rings[i..], await BellOf(reader).WatchAsync("ring", after: rings[i - 1].Position).Take(5 - i).ToListAsync());
        }
    });

    [Theory]
    [InlineData("a", Consistency.Local)]
    [InlineData("app", Consistency.Linearizable)]
    public Task A_position_inside_a_reset_gets_a_whole_reset(string process, Consistency consistency) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        var (paxos, options) = (Of(cluster, process), new WatchOptions { Consistency = consistency });
        await PutAsync(paxos, "k/1", "k/2");
        var reset = await paxos.Registers.WatchAsync("k/", isPrefix: true).Take(3).ToListAsync();
        await PutAsync(paxos, "k/3");

        foreach (var row in reset[..2])
        {
            var again = await paxos.Registers.WatchAsync("k/", isPrefix: true, row.Position, options).Take(4).ToListAsync();
            Assert.Equal(["Reset k/1", "Reset k/2", "Reset k/3", "Progress k/"], again.Select(Text));
            Assert.Equal([true, false, false, false], again.Select(each => each.StartsReset));
        }
        Assert.Equal("Put k/3", Text((await ChangesAsync(paxos, reset[2].Position, 1))[0]));
    });

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task A_position_of_another_group_or_machine_gives_a_reset(string process) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.registers.groups = 2", nodes: 1, setup: Setup);
        var keys = Enumerable.Range(0, 20).Select(i => $"k{i}").DistinctBy(key => RegisterGroups.IndexOf(key, 2)).ToList();
        foreach (var key in (string[])[keys[0], keys[1], keys[1], keys[1]])
            await PutAsync(cluster["a"], key);
        foreach (var name in (string[])["bell", "gong", "gong", "gong"])
            await BellOf(cluster["a"], name).ApplyAsync(1);
        var ofKey = (await cluster["a"].Register<int>(keys[0]).WatchAsync(WatchPosition.EndOf(0)).FirstAsync()).Position;
        var ofBell = (await BellOf(cluster["a"]).WatchAsync("ring", after: WatchPosition.EndOf(0)).FirstAsync()).Position;
        var paxos = Of(cluster, process);

        foreach (var foreign in (WatchPosition[])[ofKey, ofBell])
        {
            Assert.True((await paxos.Register<int>(keys[1]).WatchAsync(foreign).FirstAsync()).IsReset);
            Assert.True((await BellOf(paxos, "gong").WatchAsync("ring", after: foreign).FirstAsync()).IsReset);
            Assert.False((await paxos.Register<int>(keys[1]).WatchAsync(WatchPosition.EndOf(foreign.Revision)).FirstAsync()).IsReset);
        }
    });

    [Theory]
    [InlineData("a", 10, Consistency.Linearizable)]
    [InlineData("app", 10, Consistency.Local)]
    [InlineData("a", 1, Consistency.Local)]
    [InlineData("app", 1, Consistency.Linearizable)]
    public Task A_position_from_before_a_wipe_gives_a_reset(string process, int writes, Consistency consistency) =>
        VirtualTime.RunAsync(async () =>
        {
            await using var cluster = await Simulated.StartAsync(nodes: 1);
            for (var i = 0; i < 5; i++)
                await PutAsync(cluster["a"], "k");
            var old = (await cluster["a"].Register<int>("k").WatchAsync().FirstAsync()).Position;
            await Healing.HealingCluster.WipeAsync(cluster, "a");
            await cluster.ReadyAsync();
            for (var i = 0; i < writes; i++)
                await PutAsync(cluster["a"], "k");

            var first = await Of(cluster, process).Register<int>("k").WatchAsync(old, new() { Consistency = consistency }).FirstAsync();

            Assert.Equal((true, writes > 5), (first.IsReset, first.Revision > old.Revision));
        });

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task A_revision_that_the_group_has_not_reached_gives_a_reset(string process) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        var paxos = Of(cluster, process);
        await PutAsync(paxos, "k/1");
        var owed = (await paxos.Registers.WatchAsync("k/", isPrefix: true).FirstAsync()).Position with { Revision = 1000 };

        foreach (var consistency in Enum.GetValues<Consistency>())
        {
            foreach (var after in (WatchPosition[])[WatchPosition.EndOf(1000), WatchPosition.EndOf(ulong.MaxValue), owed])
            {
                var first = await paxos.Registers.WatchAsync("k/", isPrefix: true, after, new() { Consistency = consistency }).FirstAsync();
                Assert.Equal("Reset k/1", Text(first));
            }
        }
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_restore_resets_a_client_that_follows_it_and_each_old_position(bool hasLineage) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        var (app, register) = (cluster.StartApp(), cluster["a"].Register<int>("k"));
        await register.WriteAsync(1);
        await using (var stream = File.Create(file))
            await cluster["a"].BackupAsync(stream);
        if (!hasLineage)
        {
            using var backup = System.IO.Compression.ZipFile.Open(file, System.IO.Compression.ZipArchiveMode.Update);
            backup.GetEntry("lineage.txt")!.Delete();
        }
        await register.WriteAsync(2);
        await using var following = app.Register<int>("k").WatchAsync().GetAsyncEnumerator();
        await following.MoveNextAsync();
        var lost = following.Current;

        await cluster.CrashAsync("a");
        cluster.Wipe("a");
        await cluster.RestoreAsync(file, "a");
        await cluster.Start("a").ReadyAsync();
        await following.MoveNextAsync();
        await cluster["a"].Register<int>("k").WriteAsync(3);

        Assert.Equal((2, true, 1), (lost.Value!.Value, following.Current.IsReset, following.Current.Value!.Value));
        foreach (var paxos in (IPaxos[])[cluster["a"], app])
        {
            Assert.True(await paxos.Register<int>("k").WatchAsync(lost.Position).FirstAsync() is { IsReset: true });
            Assert.True(await paxos.Register<int>("k").WatchAsync(WatchPosition.EndOf(lost.Revision)).FirstAsync() is { IsReset: true });
            Assert.True(await paxos.Register<int>("k").WatchAsync(following.Current.Position).FirstAsync() is { IsReset: false });
        }
    });

    private static IPaxos Of(SimulatedCluster cluster, string process) => process is "app" ? cluster.StartApp() : cluster[process];

    private static IStateMachineClient<int, int> BellOf(IPaxos paxos, string name = "bell") => paxos.StateMachine<int, int>(name);

    private static async Task PutAsync(IPaxos paxos, params string[] keys) =>
        await paxos.Registers.TransactAsync(new() { Then = [.. keys.Select(key => RegisterStep.Put(key, "1"u8.ToArray()))] });

    private static ValueTask<List<RegisterEvent>> ChangesAsync(IPaxos paxos, WatchPosition after, int count) =>
        paxos.Registers.WatchAsync("k/", isPrefix: true, after).Take(count).ToListAsync();

    private static string Text(RegisterEvent change) => $"{change.Kind} {change.Key}";

    private sealed class Bell() : StateMachine<int, int, int>(0)
    {
        public override int Apply(int command, in Context context)
        {
            for (var i = 1; i <= command; i++)
                Notify("ring", i);
            return ++State;
        }
    }
}
