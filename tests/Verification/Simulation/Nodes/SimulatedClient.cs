using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Verification.Simulation;

internal enum Outcome
{
    Done,

    /// <summary>The command was not applied, and never will be.</summary>
    NotApplied,

    Unknown,
}

/// <summary>Hosts the real client for the apps on a node, and gives up calls that take too long.</summary>
internal sealed class SimulatedClient : IHost
{
    private readonly SimulatedNode node;
    private readonly SimulatedLog log;
    private readonly LogSimulation world;
    private readonly SimulatedTimers timers;
    private readonly LogClient client;
    private readonly Effects effects = new();
    private readonly Outbox outbox = new();
    private readonly Dictionary<ulong, Action<Outcome, Value>> calls = [];
    private readonly Dictionary<ulong, Func<CheckedReplica, Value>> questions = [];
    private readonly Dictionary<ulong, EquatableArray<Value>> submitted = [];
    private readonly Dictionary<ulong, ulong> rounds = [];
    private ulong lastCall;
    private bool isFlushing;

    public SimulatedClient(SimulatedNode node, SimulatedLog log, LogSimulation world)
    {
        this.node = node;
        this.log = log;
        this.world = world;
        timers = new SimulatedTimers(node, world, timer => Act(yields => client!.OnTimer(timer, node.Now, yields)));
        // Far apart, as random ids are.
        var number = world.NextId();
        client = new LogClient((UInt128)unchecked(number * 0x9E3779B97F4A7C15) << 64, OptionsOf(number), node.Release.Settings);
    }

    private LogClientOptions OptionsOf(ulong number) => number % 3 == 0
        ? world.Options.Clients
        : world.Options.Clients with { SessionTimeout = world.Options.Sessions.SessionTimeout * (number % 3 == 1 ? 0.5 : 2) };

    public int Pending => client.Pending;

    /// <param name="key">The idempotency key, if the command has one.</param>
    public void Submit(Value command, string? key, Action<Outcome, Value> ended)
    {
        if (IsRefused(ended))
            return;
        var call = Begin(ended);
        Act(yields =>
        {
            if (key is null)
                client.Submit(call, command, node.Now, yields);
            else
                client.SubmitKeyed(call, key, command, node.Now, yields);
        });
    }

    /// <summary>Passes on a command of a session that an app keeps itself.</summary>
    public void Relay(Command command, Action<Outcome, Value> ended)
    {
        if (IsRefused(ended))
            return;
        var call = Begin(ended);
        Act(yields => client.Relay(call, command, node.Now, yields));
    }

    public void Read(string key, Action<Outcome, Value> ended) =>
        Read(replica => replica.Query(new RegisterQuery.Get(key).Encode()), ended);

    /// <param name="question">Reads this node's replica when it has applied everything that was acknowledged before the call.</param>
    public void Read(Func<CheckedReplica, Value> question, Action<Outcome, Value> ended)
    {
        var call = Begin(ended);
        questions.Add(call, question);
        Act(yields => client.Read(call, node.Now, yields));
    }

    public void On(NodeId from, Message message)
    {
        world.Trace($"{node.Id} is told {message} by {from}");
        switch (message)
        {
            case Refused m:
                world.Marks.Hit($"refused: {m.Why}");
                if (submitted.Remove(m.Id, out var commands))
                    log.Group.Invariants.Refused(commands);
                break;
            case ReadConfirmed m when rounds.Remove(m.Id, out var least):
                world.Marks.Hit(LogMarks.Read);
                log.Group.Invariants.ReadConfirmed(from, m.Slot, least);
                break;
        }
        Act(yields => client.On(from, message, node.Now, yields));
    }

    public void OnApplied(IReadOnlyList<Completed> completed, ulong slot, bool isRestored) => Act(yields =>
    {
        foreach (var each in completed)
            client.OnCompleted(each, node.Now, yields);
        if (isRestored)
        {
            client.OnSkipped(slot, yields);
            client.Flush(node.Now, yields);
        }
        client.OnApplied(slot, yields);
    });

    public void Crash()
    {
        timers.StopAll();
        foreach (var (call, ended) in calls.ToList())
            ended(questions.ContainsKey(call) ? Outcome.NotApplied : Outcome.Unknown, default);
        calls.Clear();
    }

    private bool IsRefused(Action<Outcome, Value> ended)
    {
        if (log.Life?.State.RefusalOf(isWrite: true) is null)
            return false;
        world.Schedule.In(0, () => ended(Outcome.NotApplied, default));
        return true;
    }

    // Calls that are made at almost the same time share a message.
    private ulong Begin(Action<Outcome, Value> ended)
    {
        var call = ++lastCall;
        calls.Add(call, ended);
        node.At(world.Schedule.NowUs + (long)world.Options.CallWithin.TotalMicroseconds, () =>
        {
            if (calls.ContainsKey(call))
                Act(yields => client.GiveUp(call, yields));
        });
        if (isFlushing)
            return call;
        isFlushing = true;
        node.At(world.Schedule.NowUs + world.Random.Next(20), () =>
        {
            isFlushing = false;
            Act(yields => client.Flush(node.Now, yields));
        });
        return call;
    }

    private void Act(Action<Effects> act)
    {
        if (log.Front != this)
            return;
        act(effects);
        outbox.Add(effects, this);
        effects.Clear();
    }

    private void End(ulong call, Outcome outcome, Value value)
    {
        questions.Remove(call);
        // The caller may make another call at once, so it is told after this step.
        if (calls.Remove(call, out var ended))
            world.Schedule.In(0, () => ended(outcome, value));
    }

    void IHost.Send(NodeId to, Message message)
    {
        if (message is Submit submit)
        {
            submitted.Add(submit.Id, submit.Commands);
            log.Group.Invariants.Submitted(submit.Commands);
        }
        else if (((message as ConfirmRead)?.Id ?? (message as Vouch)?.Id) is { } round)
        {
            world.Marks.Hit(message is Vouch, LogMarks.Vouched);
            rounds.Add(round, log.Group.Invariants.LearnedThrough);
        }
        world.Send(node, to, message, log.Group);
    }

    void IHost.StartTimer(Timer timer, TimeSpan min, TimeSpan max) => timers.Start(timer, min, max);

    void IHost.StopTimer(Timer timer) => timers.Stop(timer);

    void IHost.Tell(Effect.Told told)
    {
        switch (told)
        {
            case CallCompleted { Result.Kind: ResultKind.ResultDropped } m:
                End(m.CallId, Outcome.Unknown, default);
                break;
            case CallCompleted m:
                world.Marks.Hit(m.Result.Kind == ResultKind.SessionExpired, LogMarks.Expired);
                End(m.CallId, m.Result.Kind == ResultKind.Done ? Outcome.Done : Outcome.NotApplied, m.Result.Value);
                break;
            case CallNotApplied m:
                End(m.CallId, Outcome.NotApplied, default);
                break;
            case CallUnknown m:
                End(m.CallId, Outcome.Unknown, default);
                break;
            case ReadReady m:
                Answer(m);
                break;
            case ReadFailed m:
                End(m.CallId, Outcome.NotApplied, default);
                break;
        }
    }

    // A learner that restarted may be behind the confirmed slot. Then the read fails.
    private void Answer(ReadReady ready)
    {
        if (log.Replica is { } replica && replica.AppliedSlot >= ready.Slot)
            End(ready.CallId, Outcome.Done, questions[ready.CallId](replica));
        else
            End(ready.CallId, Outcome.NotApplied, default);
    }
}
