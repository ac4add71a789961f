using System.Diagnostics;
using Akka.Actor;
using Akka.Coordination;
using Paxos.Actors;

namespace Paxos.Bench;

/// <summary>How long a lease takes to acquire, to release and to take over, and what the renewals of many leases cost.</summary>
internal static class Leases
{
    private static readonly int Rounds = QuickMode.Sized(2000, 20);
    private static readonly int Shards = QuickMode.Sized(300, 6);
    private static readonly TimeSpan RenewalsFor = TimeSpan.FromSeconds(QuickMode.Sized(30, 4));

    public static async Task MeasureAsync()
    {
        await using var nodes = await ThreeNodes.StartAsync();
        await MeasureCallsAsync(LeaseOf(nodes.Systems[0], "calls"));
        await MeasureRenewalsAsync(nodes);
        await MeasureTakeoverAsync(nodes);
    }

    private static async Task MeasureCallsAsync(Lease lease)
    {
        for (var i = 0; i < Rounds / 4; i++) // .NET optimizes the code
        {
            await lease.Acquire();
            await lease.Release();
        }
        var (acquired, released) = (new double[Rounds], new double[Rounds]);
        for (var i = 0; i < Rounds; i++)
        {
            acquired[i] = await MillisecondsAsync(lease.Acquire);
            released[i] = await MillisecondsAsync(lease.Release);
        }
        Console.WriteLine($"acquire: {Percentiles(acquired)}");
        Console.WriteLine($"release: {Percentiles(released)}");
    }

    private static async Task MeasureRenewalsAsync(ThreeNodes nodes)
    {
        var leases = Enumerable.Range(0, Shards).Select(i => LeaseOf(nodes.Systems[i % 3], $"shard-{i}"));
        await Task.WhenAll(leases.Select(lease => lease.Acquire()));
        var before = Slots(nodes);
        await Task.Delay(RenewalsFor);
        var perSecond = (Slots(nodes) - before) / RenewalsFor.TotalSeconds;
        Console.WriteLine($"{Shards} leases held on 3 nodes: {perSecond:0.0} writes to the log per second");
    }

    /// <summary>Ends a holder without a release, as a crash does.</summary>
    private static async Task MeasureTakeoverAsync(ThreeNodes nodes)
    {
        var next = LeaseOf(nodes.Systems[1], "takeover");
        await LeaseOf(nodes.Systems[2], "takeover").Acquire();
        var died = Stopwatch.GetTimestamp();
        var ended = ((ExtendedActorSystem)nodes.Systems[2]).Terminate();
        while (!await next.Acquire())
            await Task.Delay(20);
        Console.WriteLine($"takeover after the holder died: {Stopwatch.GetElapsedTime(died).TotalSeconds:0.0} s");
        await ended;
    }

    private static Lease LeaseOf(ActorSystem system, string name) =>
        LeaseProvider.Get(system).GetLease(name, "akka.coordination.lease.paxos", PaxosExtension.For(system).Status.Node.ToString());

    private static ulong Slots(ThreeNodes nodes) =>
        PaxosExtension.For(nodes.Systems[0]).Status.Groups.Single(group => group.Group == "paxos-leases").Chosen;

    private static async Task<double> MillisecondsAsync(Func<Task<bool>> call)
    {
        var began = Stopwatch.GetTimestamp();
        if (!await call())
            throw new InvalidOperationException("Another owner holds the lease.");
        return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
    }

    private static string Percentiles(double[] milliseconds)
    {
        Array.Sort(milliseconds);
        return $"p50 {milliseconds[milliseconds.Length / 2]:0.0} ms, p99 {milliseconds[milliseconds.Length * 99 / 100]:0.0} ms";
    }
}
