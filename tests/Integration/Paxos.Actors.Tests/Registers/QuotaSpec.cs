using Paxos.Actors.Exceptions;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class QuotaSpec
{
    [Fact]
    public Task The_lowest_quota_of_the_voters_limits_all_groups_together() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(setup: PaxosSetup.Empty.WithMachine("tank", () => new Tank()));
        cluster.Start("a");
        cluster.Start("b");
        cluster.Start("c", "paxos.quota-bytes = 100000");
        await Task.WhenAll(cluster.Up.Select(node => cluster[node].ReadyAsync()));
        await Eventually.HoldsAsync(() => cluster.Up.All(node => cluster[node].Status.Peers.All(peer => peer.IsHeard)), () => "c is not heard");
        var (registers, tank) = (cluster["a"].Registers, cluster["a"].StateMachine<int, int>("tank"));
        var keys = 0;
        await FillAsync(() => registers.WriteAsync($"key/{keys++}", new byte[10_000]));
        await FillAsync(() => tank.ApplyAsync(10_000));
        await Eventually.HoldsAsync(
            () => cluster.LogOf("a").Any(line => $"{line.Message}".Contains("its quota is 100000", StringComparison.Ordinal)),
            () => "there is no warning");

        await cluster["a"].BackupAsync(Stream.Null);
        foreach (var item in (await registers.RangeAsync("", limit: 1000)).Items)
            Assert.True((await registers.DeleteAsync(item.Key)).Happened);
        Assert.Equal(0, await tank.ApplyAsync(int.MinValue / 2));
        await Eventually.SucceedsAsync(() => registers.WriteAsync("again", new byte[10_000]));
    });

    private static Task FillAsync(Func<Task> grow) => Eventually.HoldsAsync(
        async () => await Record.ExceptionAsync(grow) is NotAppliedException { Reason: NotAppliedReason.QuotaExceeded }, () => "nothing is refused");

    private sealed class Tank : StateMachine<int, int>, IMeasuredMachine<int>
    {
        private int level;

        public long SizeBytes => level;

        public bool MayGrow(int command) => command > 0;

        public override int Apply(int command, in Context context) => level = Math.Max(0, level + command);

        public override Action<Stream> Freeze()
        {
            var frozen = BitConverter.GetBytes(level);
            return stream => stream.Write(frozen);
        }

        public override void Restore(Stream snapshot) => level = new BinaryReader(snapshot).ReadInt32();
    }
}
