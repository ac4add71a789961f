using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Coordination.Messaging;

namespace Partitions;

/// <summary>Runs in every process. The elected one writes the plan, which names the worker of each partition.</summary>
public sealed class Assigner : ReceiveActor, IWithTimers
{
    private const int PartitionCount = 6;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly IActorRef gateway;
    private readonly string name;

    // Null until the first reset.
    private SortedSet<string>? workers;

    // Null while this actor does not lead.
    private Granted? grant;

    public Assigner(IActorRef gateway, string name)
    {
        this.gateway = gateway;
        this.name = name;
        Idle();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        gateway.Tell(new Campaign("assigner", name, Self));
        // Only the keys matter, and bytes are never unreadable.
        gateway.Tell(new Subscribe<byte[]>("workers/", Self) { IsPrefix = true });
    }

    private void Idle() => ReceiveEvents(onChange: WritePlan);

    private void Writing(object writeId, ulong token)
    {
        var isOutdated = false;
        Receive<PutSuccess>(done => done.Request == writeId, _ =>
        {
            if (isOutdated)
                WritePlan();
            else
                Become(Idle);
        });
        Receive<RequestFailed>(failed => failed.Request == writeId, failed =>
        {
            // A later leader has written, so this grant is over even if GrantLost has not arrived yet.
            if (failed.Cause is StaleFencingTokenException && grant?.Token == token)
                grant = null;
            log.Warning("The write of the plan failed: {0}", failed.Cause.Message);
            Timers.StartSingleTimer(nameof(Retry), new Retry(), Pause);
            Become(Pausing);
        });
        ReceiveEvents(onChange: () => isOutdated = true);
    }

    // A failed write may have been applied. So the retry writes the current plan, even if nothing has changed.
    private void Pausing()
    {
        Receive<Retry>(_ => WritePlan());
        ReceiveEvents(onChange: () => { });
    }

    // Every state handles these messages.
    private void ReceiveEvents(Action onChange)
    {
        Receive<Granted>(granted =>
        {
            grant = granted;
            onChange();
        });
        Receive<GrantLost>(_ => grant = null);
        Receive<Changed<byte[]>>(changed =>
        {
            UpdateWorkers(changed);
            onChange();
        });

        // After a restart, the answer to a write of the former instance may still arrive.
        Receive<GatewayReply>(reply => reply is PutSuccess or RequestFailed { Original: Put<string[]> }, _ => { });
        Receive<Subscribed>(_ => { });

        // The supervisor restarts this actor, and PreStart asks again.
        Receive<RequestFailed>(failed => Fail(failed.Cause));
    }

    private static void Fail(Exception cause) => throw new InvalidOperationException("The campaign or the subscription has ended.", cause);

    private void UpdateWorkers(Changed<byte[]> changed)
    {
        if (changed.IsReset)
            workers = new SortedSet<string>(StringComparer.Ordinal);

        // Changes before the first reset were meant for the former instance.
        if (workers is null)
            return;

        foreach (var change in changed.Changes)
        {
            var worker = change.Key["workers/".Length..];
            if (change.Value is null)
                workers.Remove(worker);
            else
                workers.Add(worker);
        }
    }

    private void WritePlan()
    {
        if (workers is null || grant is not { IsHeld: true, Token: var token })
        {
            Become(Idle);
            return;
        }

        string[] plan = workers.Count == 0
            ? []
            : [.. Enumerable.Range(0, PartitionCount).Select(partition => workers.ElementAt(partition % workers.Count))];
        var writeId = new object();
        gateway.Tell(new Put<string[]>("plan", plan, Request: writeId) { Options = new() { FencingToken = token } });
        Become(() => Writing(writeId, token));
    }

    private sealed record Retry;
}

/// <summary>Announces itself with an ephemeral key, and takes its partitions of the plan while it has that key.</summary>
public sealed class Worker : ReceiveActor
{
    private readonly IActorRef gateway;
    private readonly string name;
    private readonly TextWriter output;
    private string[] plan = [];
    private int[] partitions = [];

    public Worker(IActorRef gateway, string name, TextWriter output)
    {
        this.gateway = gateway;
        this.name = name;
        this.output = output;
        Joining();
    }

    protected override void PreStart()
    {
        gateway.Tell(new PutEphemeral<string>($"workers/{name}", "up", Self));
        gateway.Tell(new Subscribe<string[]>("plan", Self));
    }

    protected override void PostStop() => Take([]);

    private void Joining()
    {
        Receive<Granted>(granted => granted.IsHeld, _ =>
        {
            FollowPlan();
            Become(Working);
        });
        ReceiveEvents(onPlan: () => { });
    }

    private void Working()
    {
        // The assigner gives the partitions to others. The gateway writes the key again when it can.
        Receive<GrantLost>(_ =>
        {
            Take([]);
            Become(Joining);
        });
        ReceiveEvents(onPlan: FollowPlan);
    }

    private void ReceiveEvents(Action onPlan)
    {
        Receive<Changed<string[]>>(changed =>
        {
            // An absent plan assigns nothing.
            plan = changed.Changes.SingleOrDefault()?.Value?.Value ?? [];
            onPlan();
        });
        Receive<GatewayReply>(reply => reply is Subscribed or Granted or GrantLost, _ => { });
        Receive<RequestFailed>(failed => Fail(failed.Cause));
    }

    private static void Fail(Exception cause) => throw new InvalidOperationException("The key or the subscription has ended.", cause);

    private void FollowPlan() => Take([.. Enumerable.Range(0, plan.Length).Where(partition => plan[partition] == name)]);

    // Start and stop your own work here.
    private void Take(int[] assigned)
    {
        if (assigned.SequenceEqual(partitions))
            return;
        partitions = assigned;
        output.WriteLine($"{name} has {(partitions.Length == 0 ? "nothing" : string.Join(' ', partitions))}");
    }
}
