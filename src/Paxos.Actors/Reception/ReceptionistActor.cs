using Akka.Actor;
using Akka.Event;
using Google.Protobuf;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Actors.Log;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Platforms;
using Paxos.Actors.Registers;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Transport;
using Paxos.Actors.Users;
using Paxos.Actors.Wire;
using Paxos.Protocol.Groups;
using Paxos.Protocol.Log;
using Paxos.Remoting;
using Paxos.Remoting.Sockets;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Reception;

/// <summary>
/// Runs the calls of apps that are not members as if this node had made them, and answers each call by the node's deadline. The actor's
/// path is /user/paxos-desk. If a reply is lost, the app's client repeats the call or reports an error.
/// </summary>
/// <param name="registers">The groups with the registers.</param>
/// <param name="machines">The state machines of the app, by name.</param>
/// <param name="check">Null: everybody may do everything.</param>
internal sealed class ReceptionistActor(
    NodeContext node,
    IReadOnlyList<LogGroup> registers,
    IReadOnlyDictionary<string, HostedMachine> machines,
    IRegisterStore store,
    DecisionReception decisions,
    CallerCheck? check) : UntypedActor, IWithTimers
{
    // Messages that wait until it is known which user has sent them.
    private const int MaxUnchecked = 1000;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(30);

    private readonly Dictionary<IActorRef, ReplyBox> boxes = [];
    private readonly PortCounts counts = PortCounts.Of(Context.System);
    private readonly uint maxReplyBytes = RemotingCheck.MaxReplyBytes(Context.System);
    private readonly OpenWatches watches = new(node.Platform.Time, check);
    private readonly GatheredCalls gathered = new(node);
    private int uncheckedMessages;
    private long uncheckedBytes;

    public ITimerScheduler Timers { get; set; } = null!;

    private RegisterReception Registers => field ??= new(node, registers, store, gathered);

    private MachineReception Machines => field ??= new(machines, gathered);

    private MemberFitness Fitness => field ??= new(
        node.Board, registers, machines, check is null ? null : machines.GetValueOrDefault(UserDirectory.Group)?.Group);

    protected override void PostStop()
    {
        foreach (var box in boxes.Values)
            box.Close();
        watches.EndAll();
        decisions.EndIdleWaits(TimeSpan.Zero);
    }

    protected override void PreStart() => Timers.StartPeriodicTimer(Sweep.Instance, Sweep.Instance, SweepInterval);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Calls { Content: { Items.Count: 0, Watches: { } notice } told }:
                watches.OnNotice(told.Caller, notice);
                break;
            case Calls { Content.Items.Count: 0 } asked:
                SendStatus(asked.Content);
                break;
            case Calls calls when check is null:
                Begin(calls.Content, user: null, refusal: null);
                break;
            case Calls calls:
                Check(calls.Content, check);
                break;
            case Checked { Calls: var calls, User: var user, Refusal: var refusal }:
                uncheckedMessages--;
                uncheckedBytes -= calls.CalculateSize();
                Begin(calls, user, refusal);
                break;
            case ReplyBox box:
                box.Send(IsServing);
                break;
            case Sweep:
                // A caller without open calls may be gone. If it is only idle, it gets a new box with its next call.
                foreach (var idle in boxes.Values.Where(box => box.Open == 0).ToList())
                {
                    idle.Close();
                    boxes.Remove(idle.Caller);
                }
                watches.EndIdle(SweepInterval);
                decisions.EndIdleWaits(SweepInterval);
                break;
        }
    }

    private bool IsServing => node.Board.Refusal is null;

    // The full address, because the caller's actor system may have another name.
    private string? LeaderOf(GroupState log) =>
        log is { InForce: { } inForce }
        && log.Leader != default
        && node.Board.Peers.AddressesOf(inForce.Configuration).TryGetValue(log.Leader, out var address)
            ? AkkaTransport.AddressIn(Context.System, address)?.ToString()
            : null;

    // The log of a member that lags may not name the newest members, but their heartbeats do.
    private IEnumerable<string> MemberAddresses(GroupState log) => log.InForce is { Configuration: var configuration }
        ? node.Board.Peers.AddressesOf(configuration).Values.Union(node.Board.Peers.RecentAddresses.Values)
        : [];

    private void SendStatus(Proto.Calls asked)
    {
        var members = node.Board.Logs.Membership;
        var log = members.State;
        // A node that hears no quorum may not know the current leader. The failure detector notices that first.
        var hearsQuorum = node.Board.HasHeartbeatsOfQuorum(log, node.Self)
            && log.InForce!.Configuration.IsQuorumHeard(node.Self.Id, node.Board.Hearing.Hears);
        var services = asked.Services.Take(Services.MaxAsked).Distinct();
        var isServing = IsServing;
        Sender.Tell(new Replies(new Proto.Replies
        {
            Caller = asked.Caller,
            IsServing = isServing,
            Leader = (hearsQuorum ? LeaderOf(log) : null) ?? "",
            Taken = asked.Number,
            SentTo = asked.SentTo,
            ClockMs = (ulong)node.Platform.NowMs,
            Lineage = isServing ? FormationFormat.ToProto(node.Board.Current.Lineage) : null,
            Cluster = node.Settings.Cluster,
            Standing = new Proto.Standing
            {
                LeaderRound = log.Ballot.Round,
                // The replica may still apply old entries, but this member sends no command before the oldest rules.
                Rules = Math.Max(members.Board.Rules, node.Board.OldestRules),
                HearsQuorum = hearsQuorum,
                AskedAtMs = asked.AskedAtMs,
                Services = { services.ToDictionary(service => service, service => Fitness.Of(service, hearsQuorum)) },
                Members = { MemberAddresses(log) },
                KeyLayout = node.Settings.KeyLayout.ToString(),
            },
        }));
    }

    private ReplyBox BoxOf(IActorRef caller, Proto.Calls calls)
    {
        if (!boxes.TryGetValue(caller, out var box) || box.Number != calls.Caller)
        {
            box?.Close();
            boxes[caller] = box = new ReplyBox(Self, caller, calls.Caller, node.Settings.Buffers.Replies.NewPart(), counts)
            {
                // A client that names no size gets only its refusal.
                MaxBytes = calls.MaxReplyBytes == 0 ? maxReplyBytes : Math.Min(calls.MaxReplyBytes, maxReplyBytes),
            };
        }
        return box;
    }

    private void Check(Proto.Calls calls, CallerCheck check)
    {
        var finding = check.FindAsync(calls);
        if (finding.IsCompletedSuccessfully)
        {
            Begin(calls, finding.Result, refusal: null);
        }
        else if (uncheckedMessages >= MaxUnchecked || uncheckedBytes >= node.Settings.Buffers.UncheckedCalls)
        {
            counts.RefusalsOf(PortCounts.Nodes, "max-unchecked-bytes").Add();
            Begin(calls, user: null, new NotAppliedException(
                NotAppliedReason.Overloaded, "Too many calls are waiting for authentication. Try again later."));
        }
        else
        {
            uncheckedMessages++;
            uncheckedBytes += calls.CalculateSize();
            _ = TellAsync(finding, calls, Self, Sender);
        }
    }

    private static async Task TellAsync(ValueTask<User> finding, Proto.Calls calls, IActorRef self, IActorRef caller)
    {
        try
        {
            self.Tell(new Checked(calls, await finding.ConfigureAwait(false), null), caller);
        }
        catch (Exception e)
        {
            self.Tell(new Checked(calls, null, e), caller);
        }
    }

    /// <param name="user">Null: the cluster has no users.</param>
    /// <param name="refusal">Null: the user is known.</param>
    private void Begin(Proto.Calls calls, User? user, Exception? refusal)
    {
        var box = BoxOf(Sender, calls);
        box.Open += calls.Items.Count;
        box.Taken = calls.Number;
        if (calls.MaxReplyBytes == 0)
            refusal ??= RefuseOldClient();
        // This process may have taken over the address of the caller's member.
        else if (IsServing && IsForOtherCluster(calls))
            refusal ??= new NotAppliedException(NotAppliedReason.NoQuorum, "The call has reached a member of another cluster.");
        var nowMs = (ulong)node.Platform.NowMs;
        var isLate = calls.FreshUntilMs > 0 && nowMs > calls.FreshUntilMs;
        gathered.Begin(calls, user);
        foreach (var call in calls.Items)
        {
            // A retry may have overtaken a late copy, and the log may have forgotten its idempotency key by now. A call's number detects
            // only the client's own resends. The app's retry, or the withdrawal of a lock request, reuses the key under a new number.
            // For a copy that arrives in time, the number is enough.
            if (call.IsNumbered)
                call.RepeatedWithinMs = 0;
            if (isLate)
                call.RepeatedWithinMs += calls.LateRepeatedWithinMs + (nowMs - calls.FreshUntilMs);
            try
            {
                if (refusal is not null)
                    throw refusal;
                Begin(call, box, user);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                box.Add(new Proto.Reply { Id = call.Id, Failed = CallFailure.ToProto(e) });
            }
        }
        gathered.Send();
        if (calls.WantsReceipt)
            SendStatus(calls);
    }

    private bool IsForOtherCluster(Proto.Calls calls) =>
        calls.Cluster != node.Settings.Cluster || FormationFormat.FromProto(calls.Lineage) != node.Board.Current.Lineage;

    // Every old client knows this exception, shows its text, and does not repeat the call.
    private ArgumentException RefuseOldClient()
    {
        const string text = "An app uses a release of Paxos that is too old for this cluster, so its calls are refused. "
            + $"Upgrade its packages to {LogRules.OldestRelease} or later.";
        node.Board.Reported.Notices.Raise(NoticeTopic.DroppedMessages, Notice.OfMessage(text), Context.GetLogger());
        return new ArgumentException(text);
    }

    /// <exception cref="FormatException">This version does not know the kind of call.</exception>
    /// <exception cref="ArgumentException">The key or the command is not valid.</exception>
    /// <exception cref="NotAppliedException">The user may not do this.</exception>
    private void Begin(Proto.Call call, ReplyBox box, User? user)
    {
        switch (call.CallCase)
        {
            case Proto.Call.CallOneofCase.Command:
                Registers.BeginCommand(call, box, user);
                break;
            case Proto.Call.CallOneofCase.Query:
                Registers.BeginQuery(call, box, user);
                break;
            case Proto.Call.CallOneofCase.Decide or Proto.Call.CallOneofCase.Read or Proto.Call.CallOneofCase.ListDecisions:
            case Proto.Call.CallOneofCase.Retire or Proto.Call.CallOneofCase.Wait:
                decisions.Begin(call, box, user, Sender.Path.Address);
                break;
            case Proto.Call.CallOneofCase.Watch:
                CallerCheck.Demand(user, Access.Read, call.Watch.Key, call.Watch.IsPrefix);
                watches.Continue(call, call.Watch, box, user, after => ((ReplicatedRegisters)store)
                    .StreamAsync(call.Watch.Key, call.Watch.IsPrefix, after, ModeOf(call.Watch), CancellationToken.None)
                    .ConvertAsync(WatchFormat.ToProto));
                break;
            case Proto.Call.CallOneofCase.MachineCommand:
                Machines.BeginCommand(call, box, user);
                break;
            case Proto.Call.CallOneofCase.SessionCommand:
                Machines.BeginSessionCommand(call, box, user);
                break;
            case Proto.Call.CallOneofCase.MachineQuery:
                Machines.BeginQuery(call, box, user);
                break;
            case Proto.Call.CallOneofCase.MachineWatch:
                var watched = new LogCalls(Machines.Find(call.MachineWatch.Machine, user).Group, node.Settings);
                var next = call.MachineWatch.Next;
                if (call.MachineWatch.Machine == LeaseGroup.Name)
                    LeaseAccess.DemandWatch(user, next.Key, next.IsPrefix);
                watches.Continue(call, next, box, user, after => watched
                    .WatchAsync(next.Key, next.IsPrefix, after, CancellationToken.None, ModeOf(next))
                    .ConvertAsync(@event => WatchFormat.ToProto(@event, next.Key, box.MaxBytes)));
                break;
            case Proto.Call.CallOneofCase.Idle:
                watches.ContinueIdle(call, box, user);
                break;
            case Proto.Call.CallOneofCase.Revoke:
                var log = LogToRevoke(call.Revoke.Machine, user);
                _ = box.AnswerAsync(call.Id, async () =>
                {
                    var through = await log.RevokeAsync(call.Revoke.Generation, CancellationToken.None).ConfigureAwait(false);
                    return new Proto.Reply { Result = UnsafeByteOperations.UnsafeWrap(Generations.Encode(through).Bytes) };
                });
                break;
            default:
                throw new FormatException("This node does not know this kind of call, because the app runs a later version.");
        }
    }

    // The client repeats the watch, perhaps at another member.
    private static WatchMode ModeOf(Proto.WatchNext watch) => new()
    {
        IsLocal = watch.IsLocal,
        IsInternal = watch.IsInternal,
        Patience = TimeSpan.Zero,
    };

    private IRevocable LogToRevoke(string machine, User? user)
    {
        RegisterAccess.DemandAnyWrite(user);
        return machine is "" ? ((ReplicatedRegisters)store).Calls : new LogCalls(Machines.Find(machine, user).Group, node.Settings);
    }

    /// <summary>A message whose user is known now, or why it is not.</summary>
    private sealed record Checked(Proto.Calls Calls, User? User, Exception? Refusal) : INoSerializationVerificationNeeded;

    public static Props Props(
        NodeContext node,
        IReadOnlyList<LogGroup> registers,
        IReadOnlyDictionary<string, HostedMachine> machines,
        IRegisterStore store,
        DecisionReception decisions,
        CallerCheck? check) =>
        LocalProps.Create(() => new ReceptionistActor(node, registers, machines, store, decisions, check));
}
