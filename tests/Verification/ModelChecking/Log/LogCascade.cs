using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Verification.ModelChecking;

/// <summary>
/// Makes one move at a node. It runs the real roles of the protocol behind real outboxes, until they have handled all messages that they
/// send to each other. A client submits its commands to each new leader.
/// </summary>
/// <param name="doomAt">The number of the write that will be lost, counted from 0 over the whole move. -1: every write is durable.</param>
internal sealed class LogCascade(LogCast cast, LogNode before, int doomAt) : ICheckedNode
{
    private readonly NodeId self = cast.Nodes[before.Place];
    private readonly Queue<Message> local = new();
    private LogNode node = null!;
    private LogMove move;
    private Message? cause;
    private ImmutableArray<LogRoleHost> hosts;

    private LogLearnerHost learner = null!;

    // Null: this node never stands for leader.
    private LogRoleHost? leading;

    public List<LogLetter> Letters { get; } = [];

    public List<Fact> Facts { get; } = [];

    public Fact? Issued { get; private set; }

    public int Writes { get; private set; }

    public Event? Lost { get; private set; }

    public BrokenInvariant? Broken { get; private set; }

    NodeId ICheckedNode.Id => self;

    bool ICheckedNode.Stands => move == LogMove.Stand;

    CheckedHistory? ICheckedNode.History
    {
        get => node.History;
        set => node = node with { History = value };
    }

    public LogNode After() => learner.Save(node with { Roles = [.. hosts.Select(host => host.State)] });

    public void Run(LogMove move, LogLetter? letter)
    {
        this.move = move;
        cause = letter?.Message;
        node = before;
        if (move == LogMove.Crash)
            node = node with { Asked = Ballot.None, AskedToChange = Ballot.None };
        hosts = [.. before.Roles.Select(state => new LogRoleHost(cast, this, before.Place, state, restarts: move == LogMove.Crash))];
        leading = hosts.FirstOrDefault(host => host.Role == cast.Protocol.Leading);
        learner = new LogLearnerHost(cast, this, before);
        if (move != LogMove.Crash)
            learner.GoOn(before);
        switch (move)
        {
            case LogMove.Stand:
                if (cast.Check.IgnoresLeaders)
                    leading!.Act(effects => cast.Isolate(before.Place, (ILeadingRole)leading.Running, effects));
                leading!.Act(effects => leading.Running.OnTimer(Timer.Stand, default, effects));
                break;
            case LogMove.Read:
                node = node with { HasRead = true };
                foreach (var leader in cast.Nodes.Take(cast.Options.Proposers))
                    Take(self, new Vouch(1, leader));
                break;
            case LogMove.Deliver when letter!.Value.Message is ConfirmRead read:
                // A refusal would change nothing, so the read waits in the network.
                if (node.HasRead || leading?.Running is not ILeadingRole role || (role.Leader != self && !role.IsStanding))
                    break;
                node = node with { HasRead = true };
                Take(cast.Nodes[letter.Value.From], read);
                break;
            case LogMove.Deliver:
                Take(cast.Nodes[letter!.Value.From], letter.Value.Message);
                break;
            case LogMove.Crash:
                learner.Start();
                foreach (var host in hosts)
                    host.Act(effects => host.Running.Start(default, effects));
                break;
            case LogMove.Snapshot or LogMove.Trim:
                node = node with { Snapshots = node.Snapshots + 1 };
                learner.TakeSnapshot(trims: move == LogMove.Trim);
                break;
        }
        do
        {
            while (local.TryDequeue(out var message))
                Take(self, message);
        }
        while (Ask());
        if (move == LogMove.Stand && hosts.Any(host => host.HasWritten))
            node = node with { Stood = node.Stood + 1 };
    }

    /// <summary>A role has issued a write. Returns true if a crash will lose it.</summary>
    public bool Loses(Event write)
    {
        if (Writes++ != doomAt)
            return false;
        Lost = write;
        return true;
    }

    public void IsDurable(Event write) => cast.Check.Durable(this, write);

    void ICheckedNode.Issued(Ballot ballot)
    {
        Issued = new Fact(FactKind.Issued, self, 0, ballot, default);
        Facts.Add(Issued.Value);
    }

    void ICheckedNode.Proposed(ulong slot, Ballot ballot, Entry entry)
    {
        Facts.Add(new Fact(FactKind.Proposed, self, slot, ballot, entry));
        if (entry.Kind == EntryKind.Configuration)
            node = node with { Changed = ballot };
    }

    void ICheckedNode.Accepted(ulong slot, Ballot ballot, Entry entry) => Facts.Add(new Fact(FactKind.Accepted, self, slot, ballot, entry));

    /// <summary>The learner was told that this entry is chosen.</summary>
    public void Learned(ulong slot, Entry entry) => Facts.Add(new Fact(FactKind.Learned, self, slot, Ballot.None, entry));

    public void Break(Invariant invariant, string what) => Broken ??= new(invariant, what);

    public void Send(NodeId to, Message message)
    {
        if (cast.Tested.SlotOf(message) > (ulong)cast.Options.Slots)
            return;
        if (message is ReadConfirmed confirmed)
            Facts.Add(new Fact(FactKind.ReadAnswered, self, confirmed.Slot, Ballot.None, default));
        if (cast.Options.Reads > 0 && message is ReadConfirmed or Refused)
            return;
        cast.Check.Sent(this, message);
        if (cast.Check.IsRefusal(message, cause))
            return;
        if (to == self && !(cast.Options.SlowSelf > 0 && cast.Check.MayBeLate(message)))
            local.Enqueue(message);
        else
            Post(to, message);
    }

    private void Post(NodeId to, Message message)
    {
        // The other node would ask for the snapshot now. The check leaves out the two messages in between.
        if (message is Trimmed)
            learner.On(to, new FetchSnapshot(0, 0));
        else if (cast.Nodes.Contains(to) && !cast.Check.IsNeedless(message, willVote: (cast.Next ?? cast.Genesis).IndexOfVoter(to) >= 0))
            Letters.Add(new LogLetter(before.Place, cast.Nodes.IndexOf(to), message));
    }

    private void Take(NodeId from, Message message)
    {
        var role = cast.ReceiverOf(message, isOwn: from == self);
        if (role == Role.Learner)
            learner.On(from, message);
        else if (hosts.FirstOrDefault(host => host.Role == role) is { } host)
            host.Act(effects => host.Running.On(from, message, default, effects));
    }

    /// <summary>Lets the client submit to a new leader. Returns false if there is nothing to submit.</summary>
    private bool Ask()
    {
        if (leading?.Running is not ILeadingRole role || role.Leader != self)
            return false;
        var ballot = role.Ballot;
        // The client submits the commands as soon as the leader has proposed the change, so they wait for the new configuration.
        if (cast.Next is { } next && before.Place == 0 && learner.InForce is null && node.AskedToChange != ballot)
        {
            node = node with { AskedToChange = ballot };
            Want(Entry.Of(next));
            leading.Act(effects => role.On(self, new Reconfigure(1, next), default, effects));
            return true;
        }
        if (node.Asked == ballot || (node.AskedToChange == ballot && node.Changed != ballot))
            return false;
        node = node with { Asked = ballot };
        for (var i = 1; i <= cast.Options.Commands; i++)
        {
            var command = Value.FromUtf8($"{ballot}-{i}");
            Want(new Entry(EntryKind.Batch, command));
            var submit = new Submit((ulong)i, ImmutableArray.Create(command));
            leading.Act(effects => role.On(self, submit, default, effects));
        }
        return true;
    }

    private void Want(Entry entry) => Facts.Add(new Fact(FactKind.Wanted, default, 0, Ballot.None, entry));
}
