using System.Reflection;
using Akka.Event;
using Paxos.Actors;
using Paxos.Actors.Decisions;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Coordination;
using Paxos.Durations;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Durations;

/// <summary>Passes extreme values for each duration of the API, on a member and on a client.</summary>
[Trait("Tier", "ci")]
public sealed class ApiDurationSpec
{
    private static readonly byte[] Value = [1];

    private static readonly Dictionary<string, Func<IPaxos, TimeSpan, Task>> Calls = new()
    {
        ["IRegisterStore.WriteAsync"] = (paxos, ttl) => paxos.Registers.WriteAsync("key", Value, ttl: ttl),
        ["RegisterOptions.Ttl"] = (paxos, ttl) => paxos.Registers.PutAsync("key", Value, new RegisterOptions { Ttl = ttl }),
        ["RegisterStep.Put"] = (paxos, ttl) => paxos.Registers.TransactAsync(new() { Then = [RegisterStep.Put("key", Value, ttl)] }),
        ["TypedTransaction.Set"] = (paxos, ttl) => paxos.Registers.TransactAsync(async tx => tx.Set("key", 1, ttl)),
        ["IRegisterStore.OpenSessionAsync"] = (paxos, timeout) => paxos.Registers.OpenSessionAsync(timeout),
        ["IStateMachineClient`2.OpenSessionAsync"] = (paxos, timeout) => paxos.StateMachine<int, int>("echo").OpenSessionAsync(timeout),
        ["LockOptions.Timeout"] = (paxos, timeout) => paxos.Lock("lock", new LockOptions { Timeout = timeout }).AcquireAsync(),
    };

    [Fact]
    public void Every_duration_of_the_API_has_a_test()
    {
        string[] withOwnTest = ["Wait.Timeout", "RestoreOptions.Grace"];
        string[] outputs =
            ["RegisterItem.Ttl", "PeerStatus.HeardAgo", "StateMachine`2.OnSessionOpened", "StateMachine`2.OnClusterRestored"];
        var found =
            from type in typeof(IPaxos).Assembly.ExportedTypes.Concat(typeof(ILock).Assembly.ExportedTypes)
            from method in type.GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly)
            where method.GetParameters().Any(parameter => ExtremeDurations.IsDuration(parameter.ParameterType))
            select $"{type.Name}.{method.Name.Replace("set_", "", StringComparison.Ordinal)}";

        Assert.Empty(found.Except([.. Calls.Keys, .. withOwnTest, .. outputs]));
    }

    [Fact]
    public Task A_call_works_or_is_refused_by_name_before_it_reaches_the_log() => VirtualTime.RunAsync(async () =>
    {
        var setup = PaxosSetup.Empty.WithMachine("echo", () => new Echo());
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, "paxos.leases = on", setup);
        IPaxos[] callers = [cluster["a"], cluster.StartApp()];
        var rows = from paxos in callers from call in Calls.Values from value in ExtremeDurations.All select (paxos, call, value);
        foreach (var (paxos, call, value) in rows)
        {
            await paxos.Registers.DeleteAsync("key");
            await cluster.AllAppliedAsync();
            var before = Chosen();
            if (await Record.ExceptionAsync(() => call(paxos, value)) is { } refusal)
            {
                Assert.Matches("(?i)timeout|ttl|time to live", Assert.IsAssignableFrom<ArgumentException>(refusal).Message);
                Assert.Equal(before, Chosen());
            }
            else if (value == Timeout.InfiniteTimeSpan)
            {
                Assert.Null((await paxos.Registers.ReadAsync("key"))!.Ttl);
            }
            else
            {
                var remaining = (await paxos.Registers.ReadAsync("key"))!.Ttl!.Value;
                Assert.InRange(remaining, value - TimeSpan.FromSeconds(1), value);
            }
        }

        string Chosen() => string.Join(' ', cluster["a"].Status.Groups.Select(group => group.Chosen));
    });

    [Fact]
    public Task A_message_works_or_is_refused_by_name() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var (paxos, probe) = (cluster["a"], cluster.CreateTestProbe("a"));
        var gateway = cluster.System("a").ActorOf(PaxosGateway.Props(paxos));
        foreach (var value in ExtremeDurations.All)
        {
            var name = ExtremeDurations.Text(value);
            probe.Send(gateway, new Put<int>(name, 1) { Options = new RegisterOptions { Ttl = value } });
            var reply = await probe.ExpectMsgAsync<GatewayReply>();
            Assert.True(reply is PutSuccess or RequestFailed { Cause: ArgumentException, MayHaveBeenApplied: false }, $"{reply}");
            Assert.Equal(reply is PutSuccess, await paxos.Registers.ReadAsync(name) is not null);

            probe.Send(paxos.Decisions, new Decision.Wait(name, value));
            await paxos.DecideAsync(name, "value");
            if (await probe.ExpectMsgAsync<Decision.Response>() is Decision.Failed failed)
                Assert.Contains("The timeout must be", $"{failed}");
        }
    });

    [Fact]
    public Task A_recovery_refuses_a_grace_by_name_and_leaves_the_directory_usable() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        await cluster.StopAsync("a");
        await using var next = SimulatedCluster.Create(nodes: 1);
        foreach (var grace in ExtremeDurations.All.Where(value => value != TimeSpan.Zero))
            await Assert.ThrowsAsync<ArgumentOutOfRangeException>("Grace", () => RecoverAsync(grace));
        await RecoverAsync(TimeSpan.Zero);

        Task RecoverAsync(TimeSpan grace) => next.RecoverAsync(cluster.DirectoryOf("a"), "a", new RestoreOptions { Grace = grace });
    });

    [Fact]
    public Task The_test_kit_waits_with_long_and_infinite_timeouts() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2, patience: Timeout.InfiniteTimeSpan);
        var (fisher, receiver) = (cluster.CreateTestProbe("a"), cluster.CreateTestProbe("a"));
        foreach (var timeout in ExtremeDurations.All.Where(value => value > TimeSpan.Zero || value == Timeout.InfiniteTimeSpan))
        {
            var hasHappened = false;
            var waits = Task.WhenAll(
                cluster.UntilAsync(() => hasHappened, "it has happened", timeout),
                cluster.Network.Watch<Protocol.Message>().FiredAsync(within: timeout),
                fisher.FishForMessageAsync<string>(_ => true, timeout),
                receiver.ExpectMsgAsync<string>(timeout),
                receiver.AwaitAssertAsync(() => Assert.True(hasHappened), timeout),
                receiver.EventFilter.Warning("late").ExpectOneAsync(timeout, () => Task.CompletedTask));
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(100));

            hasHappened = true;
            fisher.Send(receiver.Ref, "late");
            receiver.Send(fisher.Ref, "late");
            cluster.System("a").Log.Warning("late");
            await cluster["a"].Registers.WriteAsync("key", Value);
            await waits;
        }
        Assert.Throws<ArgumentOutOfRangeException>("by", () => cluster.ShiftWallClock("a", TimeSpan.MaxValue));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("duration", () => cluster.ExploreAsync(FaultKinds.All, TimeSpan.MaxValue));
    });

    private sealed class Echo : StateMachine<int, int>
    {
        public override int Apply(int command, in Context context) => command;

        public override Action<Stream> Freeze() => _ => { };

        public override void Restore(Stream snapshot)
        {
        }
    }
}
