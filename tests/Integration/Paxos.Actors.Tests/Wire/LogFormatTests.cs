using System.Collections.Immutable;
using Google.Protobuf;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.MultiPaxos;
using Paxos.Protocol.Raft;
using WireProto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Tests.Wire;

public sealed class LogFormatTests
{
    private static readonly Ballot Ballot = new(7, new NodeId("b"));
    private static readonly Entry Put = Entry.Of(new Batch(new Ballot(4, new NodeId("b")), 5, 6, ImmutableArray.Create(new Command.Apply(1, 2, 1, Value.FromUtf8("blue")).Encode())));
    private static readonly Configuration Three = new(
        3, [new Member(new NodeId("a"), new Incarnation(1)), new Member(new NodeId("b"), new Incarnation(2))], [new Member(new NodeId("c"), new Incarnation(3))]);

    internal static readonly Message[] Messages =
    [
        new Ping(1, 2),
        new Ping(1, 2) { Versioned = ImmutableArray.Create(new GroupId("stock")) },
        new Pong(1, 9, 2, default, default)
        {
            Versions = ImmutableArray.Create(new MachineVersion(new GroupId("stock"), 0, new(ulong.MaxValue, ShapeStage.Promised))),
        },
        new StateDigest(1000, ulong.MaxValue),
        new StateDigest(1000, 1) { StateHash = 0 },
        new StateWanted(new ReplicaPrint(1000, ulong.MaxValue, StateHash: null)),
        new StateWanted(new ReplicaPrint(1000, 1, StateHash: 0)),
        new StateOffered(1000, IsProven: true),
        new AcceptResults(Boot: long.MaxValue),
        new Pong(1, 9, 2, default, default, IsNew: false, Rules: 10)
        {
            Versions = ImmutableArray.Create(new MachineVersion(new GroupId("stock"), 0), new MachineVersion(new GroupId("bank"), 3)),
        },
        new Pong(
            1,
            9,
            2,
            ImmutableArray.Create(new NodeId("a"), new NodeId("b")),
            ImmutableArray.Create(new HeardNode(new NodeId("a"), 3, ImmutableArray.Create(new NodeId("c")))),
            IsNew: true,
            Rules: 7),
        new Prepare(Ballot, 0),
        new Promise(Ballot, 1, ImmutableArray.Create(new Proposal(4, Ballot, Put), new Proposal(5, Ballot, Entry.NoOp)), 6, 2, 3),
        new Promise(Ballot, 0, default, 0, 0, 0),
        new Accept(Ballot, 9, Put, 4, 8),
        new Accept(Ballot, 9, Entry.Of(Three), 0, 0),
        new Accepted(Ballot, 9),
        new Accepted(Ballot, 9) { CanWait = true },
        new Nack(Ballot, new Ballot(8, new NodeId("c"))),
        new Chosen(Ballot, 3, 9, WantsLearned: true),
        new Chosen(Ballot, 3, 9, WantsLearned: true, IsToVote: true),
        new Chosen(Ballot.None, 0, 0),
        new Learned(9),
        new Learned(9, IsInMemory: true),
        new Confirm(Ballot, 5),
        new Confirmed(Ballot, 5),
        new Fetch(9),
        new Fetch(9) { MorePages = 3 },
        new FetchSnapshot(9, 1) { MorePages = 3 },
        new SnapshotChunk(9, 1, 9, Value.FromUtf8("ab")) { Burst = new Burst(5, IsFirst: true) },
        new Entries(3, ImmutableArray.Create(Put)) { Burst = new Burst(5, IsFirst: false) },
        new ConfirmRead(1) { Vouched = new Ballot(2, Three.Voters[0].Id) },
        new Trimmed(9),
        new FetchSnapshot(9, 1),
        new SnapshotChunk(9, 1, 3, Value.FromUtf8("ab")),
        new TakeOver(Ballot),
        new Submit(1, ImmutableArray.Create(Value.FromUtf8("x"), Value.FromUtf8(""))),
        new Refused(1, Refusal.Overloaded, new NodeId("b")),
        new Refused(1, Refusal.NotLeader, default),
        new Refused(1, Refusal.Behind, new NodeId("b"), ImmutableArray.Create(new NodeId("c"), new NodeId("d"))),
        new ConfirmRead(1),
        new ReadConfirmed(1, 9),
        new Reconfigure(1, Three),
        new Reconfigure(1, Three.Add(new Member(new NodeId("d"), new Incarnation(4)), "d:4")),
        new Transfer(1, new NodeId("c")),
        new Entries(3, ImmutableArray.Create(Put, Entry.NoOp)),
        new PreVote(7, 9, 6),
        new PreVoted(7, IsGranted: true),
        new RequestVote(7, 9, 6, IsTransfer: true),
        new Voted(7, IsGranted: true),
        new AppendEntries(7, 9, 6, ImmutableArray.Create(new Written(6, Put), new Written(7, Entry.Of(Three))), 8),
        new AppendEntries(7, 0, 0, default, 0),
        new Appended(7, IsMatch: true, 9, 0, 0, 8),
        new Appended(7, IsMatch: false, 9, 5, 6, 0),
        new Protocol.Raft.Heartbeat(7, 3),
        new HeartbeatAnswer(7, 3),
        new InstallSnapshot(7, 9, 6),
        new TimeoutNow(7),
        new LeaderWanted(7),
    ];

    // Only sent between the roles of one node.
    private static readonly Type[] Local =
    [
        typeof(Vouch), typeof(ReadRoute),
        typeof(LeaderIs), typeof(Trim), typeof(WhenApplied), typeof(Applied), typeof(InForce), typeof(Due), typeof(Missing), typeof(LogIsRead), typeof(Kept), typeof(Resign), typeof(Reinstate), typeof(Observe),
        typeof(Observed),
    ];

    internal static readonly Event[] Events =
    [
        new Promised(Ballot),
        new EntryAccepted(Ballot, 9, Put, 8),
        new EntryLearned(9, Entry.NoOp),
        new LogTrimmed(9, Ballot, 12),
        new LogTrimmed(9, Ballot.None, 12),
        new JournalKept(17),
        new TermBegan(7, new NodeId("b")),
        new TermBegan(7, default),
        new EntryWritten(9, 7, Put),
        new RaftTrimmed(9, 6, 7, new NodeId("b"), 12, Three, 4, 10),
        new RaftTrimmed(9, 6, 7, default, 12, Three, 0, 9),
        new ConfigurationKnown(Three.Add(new Member(new NodeId("d"), new Incarnation(4)), "d:4")),
        new ConfigurationKnown(new Configuration(1, Three.Voters, []) { Succession = new Succession(1UL << 50, 7, 40_000) }),
        new ConfigurationKnown(new Configuration(1, Three.Voters, []) { FirstRules = 5 }),
        new RosterKept(GroupRoster.Empty.With(new GroupReport(Three.Voters[0], new(["a", "b"]), new(["a"]))).With([new("a", null), new("b", Three)])),
    ];

    [Fact]
    public void Every_message_of_the_log_comes_back_as_it_was()
    {
        foreach (var message in Messages)
        {
            var sent = new NodeEnvelope("c", GroupId.Default, 3, Three.Voters[0], Three.Voters[1], "", message);
            var bytes = EnvelopeFormat.ToProto(sent).ToByteArray();
            Assert.Equal(sent, EnvelopeFormat.FromProto(WireProto.Envelope.Parser.ParseFrom(bytes)));
        }
    }

    [Fact]
    public void A_trace_context_comes_back_and_costs_nothing_if_there_is_none()
    {
        var sent = new NodeEnvelope("c", GroupId.Default, 3, Three.Voters[0], Three.Voters[1], "", Messages[0]);
        var traced = sent with { TraceParent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01" };

        var bytes = EnvelopeFormat.ToProto(traced).ToByteArray();

        Assert.Equal(traced, EnvelopeFormat.FromProto(WireProto.Envelope.Parser.ParseFrom(bytes)));
        Assert.Equal(bytes.Length - traced.TraceParent.Length - 2, EnvelopeFormat.ToProto(sent).CalculateSize());
    }

    [Fact]
    public void Every_message_that_leaves_its_node_has_a_form()
    {
        var without = typeof(Message).Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(Message)) && !type.IsAbstract)
            .Where(type => type.Namespace is "Paxos.Protocol.Log" or "Paxos.Protocol.MultiPaxos" or "Paxos.Protocol.Raft")
            .Except(Messages.Select(message => message.GetType()))
            .Except(Local);
        Assert.Empty(without);
    }

    [Fact]
    public void What_stays_on_its_node_has_no_form() =>
        Assert.Throws<ArgumentException>(() => EnvelopeFormat.ToProto(new NodeEnvelope("c", GroupId.Default, 3, Three.Voters[0], Three.Voters[1], "", new Due(1))));

    [Fact]
    public void Every_event_of_the_log_comes_back_as_it_was()
    {
        foreach (var @event in Events)
            Assert.Equal(@event, EventFormat.Decode("id", EventFormat.Encode("id", @event)));
    }

    [Theory]
    [InlineData("log-promised")]
    [InlineData("entry-accepted")]
    [InlineData("entry-learned")]
    [InlineData("log-trimmed")]
    [InlineData("entry-written")]
    [InlineData("raft-trimmed")]
    public void An_event_without_its_parts_is_damaged(string manifest) =>
        Assert.Throws<DamagedRecordException>(() => EventFormat.Decode("id", StoredEvent.Seal("id", manifest, [])));

    [Fact]
    public void An_entry_of_an_unknown_kind_is_damaged()
    {
        var proto = new WireProto.EntryLearned { Slot = 1, Entry = new WireProto.Entry { Kind = 9 } };
        Assert.Throws<DamagedRecordException>(() => EventFormat.Decode("id", StoredEvent.Seal("id", "entry-learned", proto.ToByteArray())));
    }
}
