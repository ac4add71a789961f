using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Verification.Simulation;

internal sealed class SimulatedDecisions
{
    private readonly SimulatedNode node;
    private readonly LogSimulation world;

    // Members of earlier configurations, whose decisions other nodes may still have to copy.
    private FormerMembers former = FormerMembers.None;

    private readonly List<Configuration> comeThrough = [];
    private readonly SimulatedDecisionCalls calls;
    private readonly List<Retirer> retirers = [];
    private Configuration inForce;
    private Attempts? attempts;
    private uint openEpoch;

    public SimulatedDecisions(SimulatedNode node, Configuration first, LogSimulation world)
    {
        this.node = node;
        this.world = world;
        inForce = first;
        Acceptors = new SimulatedRole(Role.Acceptor, node, world);
        Proposers = new SimulatedRole(Role.Proposer, node, world);
        calls = new SimulatedDecisionCalls(Proposers, world);
        Store = new SimulatedStore(node, world);
        Import = new SimulatedImport(node, world.OldDecisions?.RecordsOf(node.Self) ?? [], world);
        Roles = [Acceptors, Proposers, Store.Learner, Store.Acceptor];
        world.OldDecisions?.Fill(node.Self, Acceptors.Journal, Proposers.Journal);
    }

    public SimulatedStore Store { get; }

    public SimulatedImport Import { get; }

    public IReadOnlyList<SimulatedRole> Roles { get; }

    public Configuration InForce => inForce;

    // Null while the role is down.
    public SimulatedEpochs? Epochs { get; private set; }

    public SimulatedRole Acceptors { get; }

    public SimulatedRole Proposers { get; }

    /// <summary>The epoch that the node reports as opened. Before its import has ended, it cannot pass its decisions on.</summary>
    public uint OpenEpoch => node.Gate.HasOldRecords ? 0 : openEpoch;

    /// <summary>True if this node has all decisions before the epoch of this configuration, or is not a voter there.</summary>
    public bool HasMoved(Configuration configuration) =>
        !configuration.Voters.Contains(node.Self) || (Import.HasEnded && Epochs?.OpenEpoch == configuration.VoterEpoch);

    public void Ask(string name, Value? value, Action<Answer> ended) => calls.Ask(name, value, inForce, attempts, ended);

    /// <summary>Begins a retirement. Nobody repeats its messages, because the apps soon retire a larger range.</summary>
    public void Retire(RetiredRange range)
    {
        if (!Proposers.IsUp)
            return;
        var retirer = new Retirer(new StoreRange((ulong)world.Random.NextInt64(), range), inForce);
        retirers.Add(retirer);
        world.Decisions.Retiring(range);
        Proposers.Act(retirer.Ask);
    }

    public bool Owns(SimulatedRole role) => Roles.Contains(role);

    public void OnRound()
    {
        Store.OnRound();
        Import.OnRound();
    }

    public void Start(SimulatedRole role)
    {
        var first = node.Membership.First!;
        if (role == Acceptors)
        {
            Epochs = new SimulatedEpochs(role, first, Remember, world);
            role.Start(Epochs, Epochs.Start);
            comeThrough.ForEach(Epochs.Move);
        }
        else if (role == Proposers)
        {
            attempts = new Attempts(role, inForce, world);
            role.Start(attempts, _ => { });
        }
        else
        {
            Store.Start(role);
        }
    }

    public void Crashed(SimulatedRole role)
    {
        Store.Crashed(role);
        if (role == Acceptors)
        {
            Epochs = null;
            node.Gate.Close();
        }
        if (role != Proposers)
            return;
        retirers.Clear();
        attempts?.Drop();
        attempts = null;
    }

    /// <summary>The first configuration counts until the log has a newer one.</summary>
    public void Begin()
    {
        inForce = node.Membership.First!;
        former = FormerMembers.None;
        comeThrough.Clear();
        Import.Begin(inForce);
    }

    public void Move(IEnumerable<Configuration> through)
    {
        foreach (var next in through)
        {
            if (next.Epoch > inForce.Epoch)
                Move(next);
        }
    }

    private void Move(Configuration next)
    {
        Remember(inForce);
        inForce = next;
        comeThrough.Add(next);
        Epochs?.Move(next);
        attempts?.Move(next);
        retirers.ForEach(retirer => retirer.Move(next));
    }

    public void Told(Effect.Told told)
    {
        if (told is EpochIsOpen open)
            openEpoch = Math.Max(openEpoch, open.Epoch);
        Epochs?.Told(told);
        Store.Told(told);
    }

    public Member? Find(NodeId id) => inForce.Find(id) ?? former.Find(id);

    /// <summary>A sender that is not admitted may only copy decisions, and only if it is a former member.</summary>
    public bool Listens(Member sender, Message message, bool isAdmitted)
    {
        var knew = inForce.Find(sender.Id) is null && former.Find(sender.Id) == sender;
        return isAdmitted ? inForce.Names(sender) || knew : message is EpochMessage && knew;
    }

    public void On(NodeId from, Message message)
    {
        // This node may need the decisions of earlier voters that are no longer members.
        if (message is Copies { Opened: { } opened })
            Remember(opened);
        if (message is OfInstance { Name: var name, Message: HandedOn or HandedBack } call)
        {
            calls.On(from, name, call.Message, attempts);
            return;
        }
        if (message is RangeStored stored)
        {
            OnStored(from, stored);
            return;
        }
        // The proposers answer their callers, and the acceptors remember the value.
        if (message is OfInstance { Message: Chosen chosen } instance)
        {
            Proposers.Take(from, message);
            Store.Offer(new ChosenRow(instance.Name, chosen.Value));
        }
        ReceiverOf(message).Take(from, message);
    }

    public SimulatedRole ReceiverOf(Message message) => message switch
    {
        OfInstance { Message: Promise or Accepted or Nack or Report or Retired } or RangeStored => Proposers,
        StoreHeartbeat or FetchRows or Rows or StoreRange => Store.Learner,
        _ => Acceptors,
    };

    private void OnStored(NodeId from, RangeStored answer)
    {
        retirers.ForEach(retirer => retirer.On(from, answer));
        foreach (var done in retirers.FindAll(retirer => retirer.HasQuorum))
        {
            retirers.Remove(done);
            world.Decisions.Retired(done.Range);
        }
    }

    private void Remember(Configuration earlier) => former = former.With(earlier);
}
