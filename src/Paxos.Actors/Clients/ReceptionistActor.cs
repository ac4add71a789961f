using Akka.Actor;
using Google.Protobuf;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Actors.Log;
using Paxos.Actors.Monitoring.Reports;
using Paxos.Actors.Platforms;
using Paxos.Actors.Registers;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Transport;
using Paxos.Actors.Users;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;
using Paxos.Remoting;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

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
    Func<Decision.Request, Task<Decision.Response>> decide,
    Func<NameRange, Task<DecisionPage>> list,
    CallerCheck? check) : UntypedActor, IWithTimers
{
    public const string Name = "paxos-desk";

    private const int MaxWatches = 100_000;

    // Messages that wait until it is known which user has sent them.
    private const int MaxUnchecked = 1000;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(30);

    private readonly Dictionary<IActorRef, ReplyBox> boxes = [];
    private readonly PortCounts counts = PortCounts.Of(Context.System);

    // The key is a part, because the permission to read it was checked when the watch began.
    private readonly Dictionary<(ulong Caller, ulong Watch, string Key), OpenWatch> watches = [];

    // The calls of the current message, by the client actor of their group.
    private readonly Dictionary<IActorRef, List<object>> gathered = [];
    private int uncheckedMessages;
    private long uncheckedBytes;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PostStop()
    {
        foreach (var watch in watches.Values)
            watch.Dispose();
    }

    protected override void PreStart() => Timers.StartPeriodicTimer(Sweep.Instance, Sweep.Instance, SweepInterval);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Calls { Content.Items.Count: 0 } asked:
                SayHowItIs(asked.Content);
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
                foreach (var (key, _) in watches.Where(watch => watch.Value.TryEnd(SweepInterval)).ToList())
                    watches.Remove(key);
                break;
        }
    }

    private bool IsServing => node.Board.Refusal is null;

    // The full address, because the caller's actor system may have another name.
    private string? Leader
    {
        get
        {
            var log = node.Board.Logs.Membership.State;
            return log.Leader != default
                && log.InForce is { } inForce
                // A node that hears no quorum may not know the current leader.
                && node.Board.HearsQuorum(log, node.Self)
                && node.Board.AddressesOf(inForce.Configuration).TryGetValue(log.Leader, out var address)
                ? AkkaTransport.AddressIn(Context.System, address)?.ToString()
                : null;
        }
    }

    private void SayHowItIs(Proto.Calls asked) =>
        Sender.Tell(new Replies(new Proto.Replies
        {
            Caller = asked.Caller,
            IsServing = IsServing,
            Leader = Leader ?? "",
            Taken = asked.Number,
            SentTo = asked.SentTo,
            ClockMs = (ulong)node.Platform.NowMs,
            Lineage = IsServing ? FormationFormat.ToProto(node.Board.Lineage) : null,
        }));

    private ReplyBox BoxOf(IActorRef caller, ulong number)
    {
        if (!boxes.TryGetValue(caller, out var box) || box.Number != number)
        {
            box?.Close();
            boxes[caller] = box = new ReplyBox(Self, caller, number, node.Settings.Buffers.Replies.NewPart(), counts);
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
            Begin(calls, user: null, new NotAppliedException(NotAppliedReason.Overloaded, "Too many calls of unknown users wait. Try again later."));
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
        var box = BoxOf(Sender, calls.Caller);
        box.Open += calls.Items.Count;
        box.Taken = calls.Number;
        // This process may have taken over the address of the caller's member.
        if (IsServing && FormationFormat.FromProto(calls.Lineage) is { } meant && meant != node.Board.Lineage)
            refusal ??= new NotAppliedException(NotAppliedReason.NoQuorum, "The call has reached a member of another cluster.");
        var nowMs = (ulong)node.Platform.NowMs;
        var isLate = calls.FreshUntilMs > 0 && nowMs > calls.FreshUntilMs;
        foreach (var call in calls.Items)
        {
            // This first copy may be behind its own repetition, whose idempotency key the log may have forgotten by now.
            if (isLate)
                call.RepeatedWithinMs = calls.LateRepeatedWithinMs + (nowMs - calls.FreshUntilMs);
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
        foreach (var (client, together) in gathered)
            client.Tell(new LogBatch(together), ActorRefs.NoSender);
        gathered.Clear();
        if (calls.WantsReceipt)
            SayHowItIs(calls);
    }

    /// <exception cref="FormatException">This version does not know the kind of call.</exception>
    /// <exception cref="ArgumentException">The key or the command is not valid.</exception>
    /// <exception cref="NotAppliedException">The user may not do this.</exception>
    private void Begin(Proto.Call call, ReplyBox box, User? user)
    {
        switch (call.CallCase)
        {
            case Proto.Call.CallOneofCase.Command:
                BeginForRegisters(call, box, user);
                break;
            case Proto.Call.CallOneofCase.Query:
                var decoded = RegisterQuery.Decode(new Value(call.Query.Memory));
                CallerCheck.Demand(user, Access.Read, decoded is RegisterQuery.Get one ? one.Key : ((RegisterQuery.Range)decoded).Prefix);
                if (decoded is RegisterQuery.Get get && GroupOf(get.Key) is var holder)
                    Gather(holder, new LogRead(new QueryCall(call.Id, box, Answering(holder, get)), call.IsLocal));
                else
                    _ = AnswerAsync(call.Id, box, () => RangeAsync((RegisterQuery.Range)decoded, call.IsLocal));
                break;
            case Proto.Call.CallOneofCase.Decide:
                CallerCheck.Demand(user, Access.Write, call.Decide.Name);
                _ = AnswerAsync(call.Id, box, () => DecideAsync(DecisionFormat.FromProto(call.Decide)));
                break;
            case Proto.Call.CallOneofCase.Read:
                CallerCheck.Demand(user, Access.Read, call.Read.Name);
                _ = AnswerAsync(call.Id, box, () => DecideAsync(DecisionFormat.FromProto(call.Read)));
                break;
            case Proto.Call.CallOneofCase.ListDecisions:
                CallerCheck.Demand(user, Access.Read, call.ListDecisions.Prefix);
                _ = AnswerAsync(call.Id, box, async () =>
                    new Proto.Reply { Decisions = ListFormat.ToProto(await list(ListFormat.FromProto(call.ListDecisions)).ConfigureAwait(false)) });
                break;
            case Proto.Call.CallOneofCase.Watch:
                CallerCheck.Demand(user, Access.Read, call.Watch.Key);
                Watch(call, call.Watch, box, after => store.WatchAsync(call.Watch.Key, call.Watch.IsPrefix, after).ConvertAsync(WatchFormat.ToProto));
                break;
            case Proto.Call.CallOneofCase.MachineCommand:
                var applying = Find(call.MachineCommand.Machine, user);
                var content = new Value(call.MachineCommand.Content.Memory);
                if (applying.Refuse(content) is { } refusal)
                    throw new ArgumentException(refusal);
                var rules = 0UL;
                if (call.MachineCommand.Machine == LeaseGroup.Name)
                    (content, rules) = LeaseAccess.DemandWrite(user, content);
                Gather(applying.Group, NewCommand(call, applying.Group, content, box, user, rules));
                break;
            case Proto.Call.CallOneofCase.SessionCommand:
                if (call.SessionCommand.Machine == LeaseGroup.Name)
                    throw new FormatException("Leases have no sessions.");
                Begin(call.Id, Find(call.SessionCommand.Machine, user), Command.Decode(new Value(call.SessionCommand.Content.Memory)), box);
                break;
            case Proto.Call.CallOneofCase.MachineQuery:
                var question = new Value(call.MachineQuery.Content.Memory);
                if (call.MachineQuery.Machine == LeaseGroup.Name)
                    LeaseAccess.DemandRead(user, question);
                Gather(Find(call.MachineQuery.Machine, user).Group, new LogRead(new QueryCall(call.Id, box, Answering(question)), call.IsLocal));
                break;
            case Proto.Call.CallOneofCase.MachineWatch:
                var (watched, next) = (new LogCalls(Find(call.MachineWatch.Machine, user).Group, node.Settings), call.MachineWatch.Next);
                if (call.MachineWatch.Machine == LeaseGroup.Name)
                    LeaseAccess.DemandWatch(user, next.Key, next.IsPrefix);
                Watch(call, next, box, after => watched.WatchAsync(next.Key, next.IsPrefix, after, CancellationToken.None).ConvertAsync(WatchFormat.ToProto));
                break;
            case Proto.Call.CallOneofCase.Revoke:
                var log = LogToRevoke(call.Revoke.Machine, user);
                _ = AnswerAsync(call.Id, box, async () =>
                {
                    var through = await log.RevokeAsync(call.Revoke.Generation, CancellationToken.None).ConfigureAwait(false);
                    return new Proto.Reply { Result = UnsafeByteOperations.UnsafeWrap(Generations.Encode(through).Bytes) };
                });
                break;
            default:
                throw new FormatException("This node does not know this kind of call, because the app runs a later version.");
        }
    }

    private void BeginForRegisters(Proto.Call call, ReplyBox box, User? user)
    {
        var encoded = new Value(call.Command.Memory);
        var asked = RegisterCommand.Decode(encoded);
        if (asked.Problem is { } problem)
            throw new ArgumentException(problem);
        var command = RegisterAccess.Authorize(user, asked);
        if (!ReferenceEquals(command, asked))
            encoded = command.Encode();
        var only = node.Settings.KeyLayout.GroupOf(command);
        // Once a transaction is applied, its reply cannot be refused.
        if (box.IsFull && command is RegisterCommand.Transaction transaction && transaction.Steps.Any(step => step is RegisterCommand.Get))
            throw box.Refuse();
        if (command.OnlyReads)
            call.IdempotencyKey = "";
        var whole = NewCommand(call, registers[only ?? 0], encoded, box, user, command.Rules);
        if (command.OnlyReads)
            whole = whole with { Done = new CommandCall(call.Id, box) { Span = whole.Done.Span, OnlyReads = true } };
        if (command.IsUrgent)
            whole = whole with { IsUrgent = true };
        if (only is { } index)
        {
            Gather(registers[index], whole);
            return;
        }
        // The list is complete first, so that no group gets the command if another one is still starting.
        var parts = registers.Select(group => (Client: ClientOf(group), Done: new AwaitedCompletion(continuesInline: false))).ToList();
        foreach (var (client, done) in parts)
            Gather(client, whole with { Done = done });
        _ = whole.Done.FollowAsync(PartitionedCalls.CombineAsync(command, [.. parts.Select(part => part.Done.Task)]));
    }

    private void Begin(ulong id, HostedMachine machine, Command? command, ReplyBox box)
    {
        if (command is not (Command.Open { TimeoutMs: > 0 } or Command.KeepAlive or Command.Apply or Command.Close))
            throw new FormatException("This is not a command of a session.");
        if (command is Command.Apply { Payload: var payload } && machine.Refuse(payload) is { } refusal)
            throw new ArgumentException(refusal);
        // After a lost connection, the caller repeats the command. If the first copy is still in progress, its reply answers both.
        if (box.TryBegin(id))
            Gather(machine.Group, new SessionCommand(command, LogRules.AppsElsewhereHaveSessions, new CommandCall(id, box)));
        else
            box.Open--;
    }

    private LogCommand NewCommand(Proto.Call call, LogGroup group, Value command, ReplyBox box, User? user, ulong rules = 0)
    {
        var key = call.IdempotencyKey is "" ? null : call.IdempotencyKey;
        LogCalls.CheckKey(key);
        if (key is not null && user is not null)
            key = user.OwnKey(key);
        var span = call.TraceParent is "" ? null : Spans.Begin(Spans.Apply, call.TraceParent, node.Settings, group.Group);
        return new LogCommand(command, key, new CommandCall(call.Id, box) { Span = span }, rules)
        {
            RepeatedWithinMs = call.RepeatedWithinMs,
            Generation = call.Generation,
        };
    }

    private IRevocable LogToRevoke(string machine, User? user)
    {
        RegisterAccess.DemandAnyWrite(user);
        return machine is "" ? ((ReplicatedRegisters)store).Calls : new LogCalls(Find(machine, user).Group, node.Settings);
    }

    /// <remarks>The caller checks the permissions for leases.</remarks>
    private HostedMachine Find(string machine, User? user)
    {
        // The commands of other machines have no keys that the permissions could name.
        if (machine != LeaseGroup.Name)
            CallerCheck.Demand(user, Access.Admin, "");
        // Users are only changed over HTTP, which logs each change.
        return machines.GetValueOrDefault(machine) is { } found && (user is null || machine != UserDirectory.Group)
            ? found
            : throw new ArgumentException($"This member hosts no state machine '{machine}'. Name it in the PaxosSetup of all members.");
    }

    private LogGroup GroupOf(string key) => InstanceName.Problem(key) is { } problem
        ? throw new ArgumentException(problem)
        : registers[node.Settings.KeyLayout.GroupOf(key)];

    private static IActorRef ClientOf(LogGroup group) => group.Client.IsCompletedSuccessfully
        ? group.Client.Result
        : throw new NotAppliedException(NotAppliedReason.Forming, "This node is still starting. Try again in a moment.");

    private void Gather(LogGroup group, object call) => Gather(ClientOf(group), call);

    private void Gather(IActorRef client, object call)
    {
        if (!gathered.TryGetValue(client, out var together))
            gathered.Add(client, together = []);
        together.Add(call);
    }

    /// <param name="begin">Begins the watch after the given index. Null: the watch begins with a reset.</param>
    private void Watch(Proto.Call call, Proto.WatchNext next, ReplyBox box, Func<ulong?, IAsyncEnumerable<Proto.WatchEvent>> begin)
    {
        var watch = WatchOf(box.Number, next, begin);
        _ = AnswerAsync(call.Id, box, async () => new Proto.Reply { Events = await watch.NextAsync(next.Page).ConfigureAwait(false) });
    }

    private OpenWatch WatchOf(ulong caller, Proto.WatchNext asked, Func<ulong?, IAsyncEnumerable<Proto.WatchEvent>> begin)
    {
        if (watches.TryGetValue((caller, asked.Id, asked.Key), out var open))
            return open;
        if (asked.Page > 0)
            throw new WatchLostException();
        if (watches.Count >= MaxWatches)
            throw new NotAppliedException(NotAppliedReason.Overloaded, $"This node has reached its limit of {MaxWatches} watches. Watch at another node.");
        return watches[(caller, asked.Id, asked.Key)] = new OpenWatch(begin(asked.HasAfter ? asked.After : null), node.Platform.Time);
    }

    private static async Task AnswerAsync(ulong id, ReplyBox box, Func<Task<Proto.Reply>> ask)
    {
        Proto.Reply reply;
        try
        {
            reply = await ask().ConfigureAwait(false);
            reply.Id = id;
        }
        catch (Exception e)
        {
            reply = new Proto.Reply { Id = id, Failed = CallFailure.ToProto(e) };
        }
        // Of these calls, only a range has a result. Decisions and pages of watches are never refused.
        box.AddRead(reply);
    }

    private async Task<Proto.Reply> RangeAsync(RegisterQuery.Range range, bool isLocal)
    {
        var page = await store.RangeAsync(range.Prefix, range.After, range.Limit, isLocal ? Consistency.Local : Consistency.Linearizable).ConfigureAwait(false);
        // The store limits only the bytes of the values in a page. The keys count here too, because remoting drops a message that is larger
        // than a frame.
        var rows = new List<RegisterRow>();
        var bytes = 0;
        foreach (var item in page.Items)
        {
            bytes += item.Value.Length + InstanceName.MaxBytes + (item.Session is null ? 0 : sizeof(ulong));
            if (rows.Count > 0 && bytes > RegisterQuery.MaxPageBytes)
                break;
            rows.Add(new RegisterRow(item.Key, item.Version, new Value(item.Value))
            {
                TtlMs = (ulong)(item.Ttl?.TotalMilliseconds ?? 0),
                Session = item.Session ?? 0,
            });
        }
        var answer = new RegisterAnswer(page.Revision, new([.. rows]), rows.Count < page.Items.Count ? rows[^1].Key : page.Next);
        return RegisterReply.ToProto(answer);
    }

    private static Func<IStateMachine, Proto.Reply> Answering(LogGroup group, RegisterQuery query) =>
        machine => RegisterReply.ToProto(((RegisterMachine)machine).Answer(query, group.Board.Time?.NowMs));

    private static Func<IStateMachine, Proto.Reply> Answering(Value question) =>
        machine => new Proto.Reply { Result = UnsafeByteOperations.UnsafeWrap(LogCalls.Answer(machine, question).Bytes) };

    private async Task<Proto.Reply> DecideAsync(Decision.Request request) => await decide(request).ConfigureAwait(false) switch
    {
        Decision.Decided decided => new Proto.Reply { Decided = DecisionFormat.ToProto(decided) },
        Decision.Undecided undecided => new Proto.Reply { Undecided = DecisionFormat.ToProto(undecided) },
        var other => throw new OutcomeUnknownException($"The node's answer does not match the call: {other}."),
    };

    /// <summary>A message whose user is known now, or why it is not.</summary>
    private sealed record Checked(Proto.Calls Calls, User? User, Exception? Refusal) : INoSerializationVerificationNeeded;

    public static Props Props(
        NodeContext node,
        IReadOnlyList<LogGroup> registers,
        IReadOnlyDictionary<string, HostedMachine> machines,
        IRegisterStore store,
        Func<Decision.Request, Task<Decision.Response>> decide,
        Func<NameRange, Task<DecisionPage>> list,
        CallerCheck? check) =>
        Akka.Actor.Props.Create(() => new ReceptionistActor(node, registers, machines, store, decide, list, check));
}
