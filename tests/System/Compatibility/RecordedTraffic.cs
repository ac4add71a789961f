using System.Collections.Concurrent;
using System.Text;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.TestKit.Network;
using Decree = Paxos.Protocol.SingleDecree;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>
/// Loses the messages that would end the state of a recorded cluster, and keeps all that were sent as the evidence of that state. No leader
/// ever hears that the write of <see cref="SampleCluster.UnlearnedRegister"/> was accepted.
/// </summary>
internal sealed class RecordedTraffic
{
    private static readonly byte[] Write = Encoding.UTF8.GetBytes(SampleCluster.UnlearnedRegister);

    private readonly ConcurrentQueue<NodeEnvelope> sent = new();
    private readonly List<Fault> losses = [];
    private readonly FaultyNetwork network;

    public RecordedTraffic(FaultyNetwork network)
    {
        this.network = network;
        network.Watch(envelope =>
        {
            sent.Enqueue(envelope);
            foreach (var (slot, _) in ProposalsIn(envelope).Where(proposal => proposal.Entry.Value.Bytes.Span.IndexOf(Write) >= 0))
                SlotOfWrite = slot;
            return true;
        });
        Lose(AcceptsWrite);
    }

    public ulong SlotOfWrite { get; private set; } = ulong.MaxValue;

    public void Lose(Func<NodeEnvelope, bool> matches) => losses.Add(network.Lose(matches));

    public void Heal() => losses.ForEach(loss => loss.Stop());

    /// <summary>The node is still heard, but takes no part in the log of the registers and the members.</summary>
    public void LoseLogOf(string node) => Lose(envelope => IsDefault(envelope)
        && envelope.Message.GetType().Namespace is "Paxos.Protocol.Log" or "Paxos.Protocol.MultiPaxos" or "Paxos.Protocol.Raft"
        && (envelope.From.Id == new NodeId(node) || envelope.To.Id == new NodeId(node)));

    /// <summary>Only these nodes get the first value that is proposed for the name, and nobody hears of their votes.</summary>
    public void LetOnlyAccept(string name, string[] acceptors)
    {
        var isProposed = false;
        Lose(envelope => envelope.Name == name
            && (isProposed |= envelope.Message is Decree.Accept)
            && !(envelope.Message is Decree.Accept && acceptors.Contains(envelope.To.Id.ToString())));
    }

    public string[] AcceptorsOf(string name) =>
    [
        .. sent.Where(envelope => envelope.Name == name && envelope.Message is Decree.Accepted)
            .Select(envelope => envelope.From.Id.ToString()).Distinct().Order(StringComparer.Ordinal),
    ];

    public bool IsLearned(string name) => sent.Any(envelope => envelope.Name == name && envelope.Message is Decree.Chosen);

    public bool HasAcceptedWrite(string node) => sent.Any(envelope => envelope.From.Id == new NodeId(node) && AcceptsWrite(envelope));

#if RULES
    public bool HasProposedRules(ulong rules) => sent.SelectMany(ProposalsIn).Any(proposal => proposal.Entry.Kind == EntryKind.Batch
        && Batch.Decode(proposal.Entry.Value).Commands.Contains(new Command.UseRules(rules).Encode()));
#endif

    private bool AcceptsWrite(NodeEnvelope envelope) => IsDefault(envelope) && envelope.Message switch
    {
        Protocol.MultiPaxos.Accepted accepted => accepted.Slot >= SlotOfWrite,
#if RULES
        Protocol.Raft.Appended appended => appended.IsMatch && appended.Slot >= SlotOfWrite,
#endif
        _ => false,
    };

    private static IEnumerable<(ulong Slot, Entry Entry)> ProposalsIn(NodeEnvelope envelope) => envelope.Message switch
    {
        Protocol.MultiPaxos.Accept accept when IsDefault(envelope) => [(accept.Slot, accept.Entry)],
#if RULES
        Protocol.Raft.AppendEntries append when IsDefault(envelope) =>
            append.Entries.Select((written, index) => (append.PreviousSlot + 1 + (ulong)index, written.Entry)),
#endif
        _ => [],
    };

    private static bool IsDefault(NodeEnvelope envelope) => envelope.Group == GroupId.Default;
}
