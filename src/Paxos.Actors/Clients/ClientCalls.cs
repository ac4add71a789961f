using System.Collections.Concurrent;
using Akka.Actor;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;
using Paxos.Actors.Registers;
using Paxos.Actors.Reports;
using Paxos.Actors.State;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>A node that the readiness of its app waits for.</summary>
internal sealed record AwaitedNode(Func<string?> Missing, Func<CancellationToken, Task> WaitAsync);

/// <summary>Calls of an app, from any thread, for a cluster of which the app is not a member.</summary>
internal sealed class ClientCalls
{
    public const string ActorName = "paxos-client";

    private const int MaxNewWatches = 1000;

    private static readonly TimeSpan ReadyCheckInterval = TimeSpan.FromMilliseconds(50);

    private readonly IActorRef actor;
    private readonly KnownCluster cluster;
    private readonly ConcurrentDictionary<string, IdleWatches> idleWatches = new(StringComparer.Ordinal);
    private readonly CancellationToken ended;

    /// <param name="clock">The clock for sessions and leases. Null: the platform's.</param>
    public ClientCalls(ActorSystem system, ClientSettings settings, TimeProvider? clock)
    {
        cluster = new KnownCluster();
        ClusterName = settings.Cluster;
        actor = system.ActorOf(PaxosClientActor.Props(settings, cluster), ActorName);
        var ending = new CancellationTokenSource();
        ended = ending.Token;
        system.RegisterOnTermination(ending.Cancel);
        var platform = Platform.Of(system);
        Sessions = new SessionContext(settings.OperationTimeout, settings.SessionMaxInFlight, clock ?? platform.Time, platform, ended);
        (NewWatches, NewOwnWatches) = (new(MaxNewWatches, platform.Time), new(MaxNewWatches, platform.Time));
    }

    /// <summary>After a failover, all watches begin again.</summary>
    public Pace NewWatches { get; }

    /// <summary>The watches of the library for locks and ephemeral keys do not wait behind those of the app.</summary>
    public Pace NewOwnWatches { get; }

    public SessionContext Sessions { get; }

    public string ClusterName { get; }

    /// <summary>True if a member answers, and names a leader.</summary>
    public bool KnowsLeader => cluster.Missing is null;

    /// <summary>The node of an app with paxos.cluster-role. An orchestrator must see the app as ready only if that node is.</summary>
    public AwaitedNode? OwnNode { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>What the app still needs to be ready, or null.</summary>
    public string? Missing => OwnNode?.Missing() ?? cluster.Missing;

    /// <inheritdoc cref="KnownCluster.Lineage"/>
    public Lineage? Lineage => cluster.Lineage;

    /// <inheritdoc cref="IMachineCalls.Source"/>
    public WatchSource? SourceOf(string machine) => Lineage is { } lineage ? WatchSource.OfMachine(ClusterName, lineage, machine) : null;

    /// <inheritdoc cref="IRegisterCalls.SourceOf"/>
    public WatchSource? SourceOf(string keyOrPrefix, bool isPrefix)
    {
        if (Lineage is not { } lineage)
            return null;
        var layout = KeyLayout.Parse(cluster.KeyLayout) is { Groups: > 0 } known ? known : default(KeyLayout?);
        var group = (isPrefix ? layout?.GroupOfPrefix(keyOrPrefix) : layout?.GroupOf(keyOrPrefix)) is { } index
            ? RegisterGroups.NameOf(index).ToString()
            : null;
        return WatchSource.OfRegisters(ClusterName, lineage, group, keyOrPrefix, isPrefix);
    }

    /// <inheritdoc cref="IPaxos.ReadyAsync"/>
    public async Task ReadyAsync(CancellationToken ct)
    {
        ThrowIfEnded();
        if (OwnNode is { } node)
            await node.WaitAsync(ct).ConfigureAwait(false);
        for (ThrowIfEnded(); cluster.Missing is { } missing; ThrowIfEnded())
        {
            await Task.Delay(ReadyCheckInterval, Sessions.Platform.Time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (ct.IsCancellationRequested)
                throw new OperationCanceledException($"The client is not ready. {missing}", ct);
        }
    }

    public async Task<string> DecideAsync(string name, string value, CancellationToken ct)
    {
        var decide = new Decision.Decide(name, value);
        Check(decide);
        var reply = await CallAsync(new Proto.Call { Decide = DecisionFormat.ToProto(decide) }, mayRepeat: true, ct).ConfigureAwait(false);
        return reply.Decided?.Value ?? throw CallContract.NotAsked();
    }

    public async Task<string?> ReadDecisionAsync(string name, CancellationToken ct, bool isLimited = true)
    {
        var read = new Decision.Read(name);
        Check(read);
        var call = new Proto.Call { Read = DecisionFormat.ToProto(read) };
        var reply = await CallAsync(call, mayRepeat: true, ct, isLimited).ConfigureAwait(false);
        return reply.OutcomeCase switch
        {
            Proto.Reply.OutcomeOneofCase.Decided => reply.Decided.Value,
            Proto.Reply.OutcomeOneofCase.Undecided => null,
            _ => throw CallContract.NotAsked(),
        };
    }

    public async Task<DecisionPage> ListDecisionsAsync(NameRange range, CancellationToken ct)
    {
        if (range.Problem is { } problem)
            throw new ArgumentException(problem);
        var reply = await CallAsync(new Proto.Call { ListDecisions = ListFormat.ToProto(range) }, mayRepeat: true, ct).ConfigureAwait(false);
        return ListFormat.FromProto(reply.Decisions ?? throw CallContract.NotAsked());
    }

    public async Task<Decision.Retirement> RetireAsync(Decision.Retire retire, CancellationToken ct)
    {
        Check(retire);
        var reply = await CallAsync(new Proto.Call { Retire = DecisionFormat.ToProto(retire) }, mayRepeat: true, ct).ConfigureAwait(false);
        return DecisionFormat.FromProto(reply.Retirement ?? throw CallContract.NotAsked());
    }

    /// <summary>Sends a command to a member, and returns the machine's result.</summary>
    public async Task<Value> ApplyAsync(Proto.Call command, string? idempotencyKey, CallOptions options, CancellationToken ct)
    {
        LogCalls.CheckKey(idempotencyKey);
        command.IdempotencyKey = idempotencyKey ?? "";
        command.Generation = options.Generation;
        var hasKey = idempotencyKey is not null;
        // The call may wait in this client, and then in the member.
        command.RepeatedWithinMs = hasKey ? options.LookBackMs(Sessions.Platform, 2 * Sessions.OperationTimeout) : 0;
        // A call that is marked as repeated may arrive at any time.
        var freshUntilMs = hasKey && command.RepeatedWithinMs == 0 ? options.FreshUntilMs : null;
        var reply = Spans.AreWanted
            ? TraceAsync(Spans.Apply, command, mayRepeat: hasKey, ct, freshUntilMs)
            : CallAsync(command, mayRepeat: hasKey, ct, freshUntilMs: freshUntilMs);
        return CallContract.ResultOf(await reply.ConfigureAwait(false));
    }

    /// <summary>Sends a command of a session to a member, and returns its result.</summary>
    /// <param name="isLimited">False: the limits of calls in progress do not apply.</param>
    /// <param name="isRenewal">As in <see cref="CallOptions.IsRenewal"/>.</param>
    public async Task<Value> SendAsync(Proto.Call command, bool isLimited, bool isRenewal, CancellationToken ct) =>
        CallContract.ResultOf(await CallAsync(command, mayRepeat: true, ct, isLimited, isRenewal).ConfigureAwait(false));

    /// <param name="machine">Empty: the registers.</param>
    /// <inheritdoc cref="IRevocable.RevokeAsync"/>
    public async Task<ulong> RevokeAsync(string machine, ulong generation, CancellationToken ct)
    {
        var call = new Proto.Call { Revoke = new Proto.Revocation { Machine = machine, Generation = generation } };
        return Generations.Decode(CallContract.ResultOf(await CallAsync(call, mayRepeat: true, ct).ConfigureAwait(false)));
    }

    /// <summary>Sends a question to a member, and returns the machine's answer.</summary>
    public async Task<Value> QueryAsync(Proto.Call question, CancellationToken ct) =>
        CallContract.ResultOf(await ReadAsync(question, ct).ConfigureAwait(false));

    /// <summary>Sends a question to a member, and returns its whole reply.</summary>
    public Task<Proto.Reply> ReadAsync(Proto.Call question, CancellationToken ct) => !question.IsLocal && Spans.AreWanted
        ? TraceAsync(Spans.Read, question, mayRepeat: true, ct)
        : CallAsync(question, mayRepeat: true, ct);

    private async Task<Proto.Reply> TraceAsync(
        string name, Proto.Call call, bool mayRepeat, CancellationToken ct, long? freshUntilMs = null)
    {
        using var span = Spans.BeginCall(name);
        call.TraceParent = span?.TraceParent() ?? "";
        try
        {
            return await CallAsync(call, mayRepeat, ct, freshUntilMs: freshUntilMs).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            span?.Fail(e);
            throw;
        }
    }

    /// <param name="mayRepeat">True if the call may run twice, so that it can be sent to another member.</param>
    public async Task<Proto.Reply> CallAsync(
        Proto.Call call, bool mayRepeat, CancellationToken ct, bool isLimited = true, bool isRenewal = false, long? freshUntilMs = null)
    {
        // The other commands renew or close something, which may happen twice. A number says nothing of a copy that another process sent.
        call.IsNumbered = isLimited && call.RepeatedWithinMs == 0
            && call.CallCase is Proto.Call.CallOneofCase.Command or Proto.Call.CallOneofCase.MachineCommand;
        var pending = new PendingCall(call, mayRepeat, isLimited) { IsRenewal = isRenewal, FreshUntilMs = freshUntilMs };
        var reply = await ExchangeAsync(pending, ct).ConfigureAwait(false);
        return reply.Failed is { } failed ? throw CallFailure.FromProto(failed) : reply;
    }

    /// <summary>Returns the reply, which may have a failure.</summary>
    public async ValueTask<Proto.Reply> ExchangeAsync(PendingCall pending, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        ThrowIfEnded();
        actor.Tell(pending, ActorRefs.NoSender);
        await using var whenCanceled = ct.UnsafeRegister(static (pending, ct) => ((PendingCall)pending!).Cancel(ct), pending).ConfigureAwait(false);
        await using var whenEnded = ended.UnsafeRegister(
            static pending => ((PendingCall)pending!).Fail(PaxosClientActor.GivenUp((PendingCall)pending, "the actor system ended")), pending).ConfigureAwait(false);
        return await pending.Done.ConfigureAwait(false);
    }

    /// <param name="machine">Empty: the registers.</param>
    public IdleWatches IdleWatchesOf(string machine) => idleWatches.GetOrAdd(machine, static (name, client) => new(client, name), this);

    /// <summary>Lets the member forget the watch.</summary>
    public void EndWatch(ulong id)
    {
        if (!ended.IsCancellationRequested)
            actor.Tell(new WatchEnded(id), ActorRefs.NoSender);
    }

    private void ThrowIfEnded()
    {
        if (ended.IsCancellationRequested)
            throw new NotAppliedException(NotAppliedReason.NoQuorum, "This client's actor system has ended. Nothing was sent.");
    }

    private static void Check(Decision.Request request)
    {
        if (request.Problem is { } problem)
            throw new ArgumentException(problem);
    }
}
