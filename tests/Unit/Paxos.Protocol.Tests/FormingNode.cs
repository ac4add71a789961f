using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Tests;

/// <summary>A node that forms a cluster. A crash clears its memory, but not its data directory.</summary>
internal sealed class FormingNode
{
    private static readonly string[] Three = ["a", "b", "c"];
    private readonly string[] voters;
    private readonly string[] learners;
    private readonly QuorumRule? rule;
    private readonly bool joins;
    private List<Event> journal = [];
    private bool isFormed;
    private ulong before;
    private ulong process;
    private Event? writing;

    public FormingNode(
        string id, int incarnation, string[]? voters = null, string[]? learners = null, QuorumRule? rule = null, bool joins = false, ulong rules = 0)
    {
        Rules = rules;
        this.joins = joins;
        this.voters = voters ?? Three;
        this.learners = learners ?? [];
        this.rule = rule;
        Id = new NodeId(id);
        Formation = Wipe(incarnation);
    }

    public NodeId Id { get; }

    /// <summary>The newest log rules that the node supports. A change takes effect at its next start.</summary>
    public ulong Rules { get; set; }

    /// <summary>True: the node uses auto-join from its next start on.</summary>
    public bool Searches { get; set; }

    /// <summary>True: the node has no standing order from its next start on.</summary>
    public bool NeedsOrder { get; set; }

    public Identity Identity { get; private set; } = null!;

    public Formation Formation { get; private set; }

    public bool IsWriting => writing is not null;

    public IReadOnlyList<Event> Journal => journal;

    // The events of the roles are in another journal, and TakePart counts them.
    private ulong Number => before + (ulong)journal.Count;

    public void TakePart(int events) => before += (ulong)events;

    public Hello? HelloTo(FormingNode peer) => Formation.HelloTo(peer.Id, Number);

    public string? Hear(Member from, Hello hello)
    {
        var complaint = Formation.On(from, hello, Number);
        Continue();
        return complaint;
    }

    public bool Order()
    {
        var isTaken = Formation.TakeOrder(_ => true);
        Continue();
        return isTaken;
    }

    public void Written(bool markFormed = true)
    {
        var written = writing!;
        writing = null;
        journal.Add(written);
        isFormed |= markFormed;
        Formation.Recover(written);
        Continue();
    }

    public void WriteAll()
    {
        while (writing is not null)
            Written();
    }

    public Formation Crash(bool keepsWrite = false)
    {
        if (keepsWrite && writing is not null)
            journal.Add(writing);
        return Start();
    }

    public Formation Wipe(int incarnation)
    {
        Identity = new Identity("test", Id, new Incarnation((UInt128)incarnation));
        (journal, isFormed, before) = ([], false, 0);
        return Start();
    }

    // As if an old copy was restored or the disk had lost writes.
    public Formation Forget(int kept, int roleEvents = 0)
    {
        (journal, before) = (journal[..kept], (ulong)roleEvents);
        return Start();
    }

    public Formation Exchange(Event @event)
    {
        journal = [@event];
        return Start();
    }

    private Formation Start()
    {
        writing = null;
        Formation = new Formation(Identity, isFormed, voters.Select(Node), learners.Select(Node), rule, joins, ++process, Number)
        {
            Rules = Rules,
            Search = Searches ? new ClusterSearch(Identity.Member) : null,
            HasAskedEveryone = true,
            HasStandingOrder = !NeedsOrder,
        };
        foreach (var @event in journal)
            Formation.Recover(@event);
        Continue();
        return Formation;
    }

    private void Continue() => writing ??= Formation.Next();

    private static NodeId Node(string id) => new(id);
}
