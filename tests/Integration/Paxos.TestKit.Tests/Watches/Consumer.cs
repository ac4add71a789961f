using System.Runtime.CompilerServices;
using System.Text;
using Akka.Actor;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Tests.Watches;

/// <summary>Stores each event with its position, crashes at random, and resumes in any process and with any kind of watch.</summary>
/// <param name="prefix">No other consumer has this prefix, so it identifies the resets that the kit injects.</param>
/// <param name="mayBeLocal">True: some watches ask for <see cref="Consistency.Local"/>.</param>
/// <param name="covered">Gets the rare situations that have happened.</param>
internal sealed class Consumer(SimulatedCluster cluster, string prefix, bool isOfMachine, bool mayBeLocal, ISet<Situation> covered)
{
    private const double ChanceOfCrash = 0.12;
    private const double ChanceOfStall = 0.03;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    private readonly Random random = VirtualTime.Random;
    private readonly List<Seen> journal = [];
    private string? stored;
    private bool isInsideRevision;

    // Null: the consumer is not inside a reset.
    private List<string>? rows;

    public ulong Revision => rows is null && journal is [.., var last] ? last.Revision : 0;

    public int Check(ChangeLog log) => log.Check(prefix, journal);

    public async Task RunAsync(CancellationToken end)
    {
        for (; !end.IsCancellationRequested; await PauseAsync(random.Next(10) == 0 ? 6000 : 300))
        {
            if (cluster.Machines.Values.Where(it => it.Running is not null).ToList() is not { Count: > 0 } up)
                continue;
            var machine = up[random.Next(up.Count)];
            var running = machine.Running!;
            using var life = new CancellationTokenSource(TimeSpan.FromMilliseconds(random.Next(8000)), VirtualTime.Clock);
            var following = running.Process.RunAppAsync(() => FollowAsync(machine, running, life.Token));
            while (!following.IsCompleted && !running.Process.IsDead)
                await Task.WhenAny(following, VirtualTime.DelayAsync(Poll, CancellationToken.None));
            if (following.IsFaulted)
                await following;
        }
    }

    private async Task FollowAsync(Machine machine, VirtualSystem running, CancellationToken ct)
    {
        if (machine.Running != running)
            return;
        var injected = cluster.Facts.ApiFaults.InjectedResets;
        injected.RemoveWhere(reset => reset.Watch == prefix);
        covered.Add(machine.Node is null ? Situation.OnClient : Situation.OnMember);
        if (rows is not null || isInsideRevision)
            covered.Add(rows is not null ? Situation.InsideReset : isOfMachine ? Situation.InsideCommand : Situation.InsideRevision);
        try
        {
            var paxos = machine.Node ?? (IPaxos)PaxosClient.For(running.System);
            await foreach (var next in Open(paxos, running.System, ct))
            {
                Store(next, isInjected: injected.Contains((prefix, running.Process, next.Revision)));
                if (random.NextDouble() < ChanceOfCrash)
                    return;
                if (random.NextDouble() < ChanceOfStall)
                    await PauseAsync(4000);
            }
            Assert.Fail($"The watch of '{prefix}' has ended without an exception.");
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
        }
        catch (NotAppliedException) when (machine.Running != running)
        {
        }
    }

    private void Store(Delivery next, bool isInjected)
    {
        if (next.IsReset)
        {
            if (!next.ContinuesReset)
            {
                journal.Add(new ResetBegun(next.Revision, IsExcused: stored is null || rows is not null || isInjected));
                rows = [];
            }
            if (isInjected)
                covered.Add(Situation.InjectedReset);
            rows!.AddRange(next.Events);
        }
        else if (next.Events.Length > 0)
        {
            Assert.True(rows is null, $"The consumer of '{prefix}' has got {next.Events[0]} inside a reset.");
            journal.AddRange(next.Events.Select(text => new SeenEvent(next.Revision, text)));
        }
        if (rows is not null && !next.HasMore)
        {
            journal.Add(new ResetEnded(next.Revision, Writers.StateOf(rows.Where(row => !row.EndsWith('=')))));
            rows = null;
        }
        (stored, isInsideRevision) = ($"{next.Position}", next.HasMore);
    }

    private IAsyncEnumerable<Delivery> Open(IPaxos paxos, ActorSystem system, CancellationToken ct)
    {
        WatchPosition? after = stored is null ? null : WatchPosition.Parse(stored);
        var consistency = mayBeLocal && random.Next(3) == 0 ? Consistency.Local : Consistency.Linearizable;
        var options = new WatchOptions { Consistency = consistency };
        return (isOfMachine, random.Next(4)) switch
        {
            (true, 0) => SubscribeAsync<MachineChanged<string>>(
                self => new Subscribe<string[], string>(Writers.Machine, prefix, self)
                {
                    IsPrefix = true,
                    After = after,
                    Consistency = consistency,
                },
                ct).Select(it => Of(it.Event)),
            (true, _) => paxos.StateMachine<string[], string>(Writers.Machine).WatchAsync(prefix, true, after, options, ct).Select(Of),
            (false, 0) => SubscribeAsync<Changed<string>>(
                self => new Subscribe<string>(prefix, self) { IsPrefix = true, After = after, Consistency = consistency },
                ct).Select(it => new Delivery(it.Position, it.Revision, it.IsReset, [.. it.Changes.Select(TextOf)])),
            (false, 1) => paxos.Registers.WatchBatchesAsync(prefix, true, after, options, ct)
                .Select(it => new Delivery(it.Position, it.Revision, it.IsReset, [.. it.Events.Select(TextOf)])),
            _ => paxos.Registers.WatchAsync(prefix, true, after, options, ct).Select(Of),
        };

        async IAsyncEnumerable<T> SubscribeAsync<T>(Func<IActorRef, object> request, [EnumeratorCancellation] CancellationToken token)
        {
            Queue<object> replies = [];
            var subscriber = system.ActorOf(Props.Create<Subscriber>(replies));
            system.ActorOf(PaxosGateway.Props(paxos)).Tell(request(subscriber), subscriber);
            try
            {
                while (true)
                {
                    if (!replies.TryDequeue(out var reply))
                        await VirtualTime.DelayAsync(Poll, token);
                    else if (reply is RequestFailed failed)
                        throw failed.Cause;
                    else if (reply is T @event)
                        yield return @event;
                }
            }
            finally
            {
                subscriber.Tell(PoisonPill.Instance);
            }
        }
    }

    private static Delivery Of(RegisterEvent it) => it.Kind switch
    {
        RegisterEventKind.Progress => new(it.Position, it.Revision, IsReset: false, []),
        RegisterEventKind.Reset => new(it.Position, it.Revision, IsReset: true, [TextOf(it)], HasMore: true, !it.StartsReset),
        _ => new(it.Position, it.Version, IsReset: false, [TextOf(it)], it.HasMore),
    };

    private static Delivery Of(MachineEvent<string> it) => it.IsReset
        ? new(it.Position, it.Index, IsReset: true, [])
        : new(it.Position, it.Index, IsReset: false, [$"{it.Topic}={it.Notification}"], HasMore: it.Notification!.EndsWith('+'));

    private static string TextOf(RegisterEvent it) => $"{it.Key}={(it.Value is { } value ? Encoding.UTF8.GetString(value.Span) : "")}";

    private static string TextOf(Change<string> it) => $"{it.Key}={it.Value?.Value}";

    private Task PauseAsync(int maxMs) => VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(random.Next(maxMs)));

    /// <param name="HasMore">True if the rest of the revision or of the reset follows.</param>
    private sealed record Delivery(
        WatchPosition Position, ulong Revision, bool IsReset, string[] Events, bool HasMore = false, bool ContinuesReset = false);

    private sealed class Subscriber(Queue<object> replies) : UntypedActor
    {
        protected override void OnReceive(object message) => replies.Enqueue(message);
    }
}
