using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>Restores the roles of a node, and gives one of them an input. What a role tells another role becomes a letter.</summary>
/// <remarks>
/// A mark becomes durable in a turn of its own. The other two journals are written within the turn. The learner forgets heartbeats between
/// turns, because they only select the next request.
/// </remarks>
internal sealed class StoreTurn
{
    // Without a backoff, so that a retry leads to no new state.
    private static readonly RetryDelays Delays = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1));

    private readonly MemoryChosenStore store;
    private readonly Configuration first;
    private readonly Configuration next;

    public StoreTurn(StoreNode before, StoreLetter letter, Configuration first, Configuration next)
    {
        (Node, this.first, this.next) = (before, first, next);
        store = new MemoryChosenStore { Contents = before.Store, Marked = before.Marked, MarkedRanges = before.MarkedRanges };
        Handle(letter.From, letter.Input);
        Node = Node with { Store = store.Contents, Marked = store.Marked, Synced = Node.Held.Count > 0 ? Node.Synced : store.Contents };
        Node = Node with { MarkedRanges = store.MarkedRanges };
    }

    public StoreNode Node { get; private set; }

    public List<StoreLetter> Sent { get; } = [];

    private void Handle(NodeId from, object input)
    {
        switch (input)
        {
            case ForName m:
                AsAcceptor((acceptor, effects) => acceptor.On(from, m.Name, m.Message, effects));
                break;
            case Rot m when store.IsMarked(m.Name):
                (store.Contents, Node) = (store.Contents.Rot(m.Name), Node with { Synced = Node.Synced.Rot(m.Name) });
                break;
            case Erase m when store.Deletable.Contains(m.Name):
                store.Contents = store.Contents.Delete(m.Name);
                break;
            case Rot or Erase:
                break;
            case RangeMarked { Id: 1 } when Node.StoredRangeIn == 0:
                Node = Node with { StoredRangeIn = Node.VotingEpoch };
                break;
            case RangeMarked:
                break;
            case PageWanted m:
                AsAcceptor((acceptor, effects) => acceptor.Read(m, maxNames: 1, int.MaxValue, effects));
                break;
            case CopiesArrived m:
                AsAcceptor((acceptor, effects) => acceptor.Take(m, effects));
                break;
            case RowsMarked m:
                AsAcceptor((acceptor, _) => acceptor.OnMarked(m));
                break;
            case HandedOver m:
                AsLearner((learner, effects) => learner.Learn([m.Row], effects));
                break;
            case Cursor m:
                AsLearner((learner, effects) => learner.Hear(m.Source, m.Position, effects));
                break;
            case InstancesTaken m:
                AsLearner((learner, effects) =>
                {
                    Node = Node with { Awaited = With(Node.Awaited, m.Page) };
                    learner.Await(m.Page, effects);
                });
                break;
            case FetchRows or Rows or StoreRange:
                AsLearner((learner, effects) => learner.On(from, (Message)input, effects));
                break;
            case InstancesRead m:
                AsEpochs((epochs, effects) => epochs.OnPage(m.Page, m.Next, m.IsLast, m.Items, effects, m.StoredThrough));
                break;
            case RowsTaken m:
                AsEpochs((epochs, effects) => epochs.OnTaken(m.Page, effects));
                break;
            case EpochMessage m:
                AsEpochs((epochs, effects) => epochs.On(from, m, effects));
                break;
            default:
                Handle((StoreAction)input);
                break;
        }
    }

    private void Handle(StoreAction action)
    {
        switch (action)
        {
            case StoreAction.WriteMark:
                var held = Node.Held;
                Node = Node with { DurableMark = LastMark, Held = default };
                Release(held);
                break;
            case StoreAction.Sweep:
                AsAcceptor((acceptor, effects) => acceptor.Sweep(idleSweeps: 0, effects));
                break;
            case StoreAction.Checkpoint:
                Node = Node with { Deletable = Node.Journal.Count };
                AsAcceptor((acceptor, effects) => acceptor.Checkpoint(effects));
                break;
            case StoreAction.DeleteEvent when Node.Deletable > 0:
                Node = Node with { Journal = new([.. Node.Journal.Skip(1)]), Deletable = Node.Deletable - 1 };
                break;
            case StoreAction.MoveOrRetry:
                Release(Node.Taking);
                AsEpochs((epochs, effects) =>
                {
                    epochs.OnRetry(effects);
                    epochs.Move(next, effects);
                });
                break;
            case StoreAction.RestartAcceptor:
                Node = Node with { Instances = null };
                AsAcceptor((acceptor, _) => Node.Journal.ToList().ForEach(acceptor.Recover));
                break;
            case StoreAction.RestartLearner:
                Node = Node with { Held = default, Awaited = default, RangeCursors = default };
                AsLearner((learner, effects) => learner.Start(effects));
                break;
            case StoreAction.RestartEpochs:
                Node = Node with { Epochs = null };
                AsEpochs((epochs, effects) =>
                {
                    Node.EpochJournal.ToList().ForEach(epochs.Recover);
                    epochs.Start(effects);
                });
                break;
            case StoreAction.RestartWithoutUnmarkedRows or StoreAction.RestartWithoutRows:
                (store.Contents, store.Marked) = (action == StoreAction.RestartWithoutRows ? StoreContents.Empty : Node.Synced, 0);
                store.MarkedRanges = default;
                Handle(StoreAction.RestartLearner);
                Handle(StoreAction.WriteMark);
                Handle(StoreAction.RestartAcceptor);
                Handle(StoreAction.RestartEpochs);
                break;
        }
    }

    private ulong LastMark => Written(Node.Held).OfType<StoreMarked>().LastOrDefault()?.Through ?? Node.DurableMark;

    private void AsAcceptor(Action<OpenInstances, Effects> act)
    {
        var (acceptor, effects, writer) = (new OpenInstances(store, Node.Blocks), new Effects(), new CanonicalWriter(64));
        if (Node.Instances is { } bytes)
        {
            var reader = new CanonicalReader(bytes.Bytes.Span);
            acceptor.Read(ref reader);
        }
        act(acceptor, effects);
        acceptor.Write(writer);
        Node = Node with { Instances = writer.Taken, Journal = new([.. Node.Journal, .. Written(effects)]) };
        Release(effects);
    }

    private void AsLearner(Action<StoreLearner, Effects> act)
    {
        var learner = new StoreLearner(Node.Self, store, pageBytes: 1, _ => true) { ComparesNames = Node.ComparesNames };
        var effects = new Effects();
        learner.Recover(new StoreMarked(LastMark));
        learner.RangeCursors = Node.RangeCursors;
        foreach (var page in Node.Awaited)
            learner.Await(page, new Effects());
        act(learner, effects);
        Node = Node with { RangeCursors = learner.RangeCursors };
        Node = Node with { Awaited = new([.. Node.Awaited.Except(effects.OfType<RowsTaken>().Select(taken => taken.Page))]) };
        foreach (var effect in effects)
        {
            if (effect is Effect.Persist && Node.Held.Count == 0)
                Post(StoreAction.WriteMark);
            if (effect is Effect.Persist || (Node.Held.Count > 0 && effect is not Effect.Send { Overtakes: true }))
                Node = Node with { Held = new([.. Node.Held.Union([effect])]) };
            else
                Release([effect]);
        }
    }

    private void AsEpochs(Action<Epochs, Effects> act)
    {
        var (epochs, effects, writer) = (new Epochs(Node.Self, first, Delays), new Effects(), new CanonicalWriter());
        if (Node.Epochs is { } bytes)
        {
            var reader = new CanonicalReader(bytes.Bytes.Span);
            epochs.Read(ref reader);
        }
        act(epochs, effects);
        epochs.Write(writer);
        Node = Node with
        {
            Epochs = writer.Taken,
            EpochJournal = new([.. Node.EpochJournal, .. Written(effects)]),
            Taking = new([.. effects.OfType<CopiesArrived>().Aggregate(Node.Taking, With).Where(epochs.IsTaking)]),
            VotingEpoch = epochs.VotingEpoch,
        };
        Release(effects);
    }

    private void Release(IEnumerable<Effect> effects)
    {
        foreach (var effect in effects)
        {
            if (effect is RowsMarked marked)
                (store.Marked, store.MarkedRanges) = (marked.Through, marked.Retired);
            if (effect is Effect.Send send)
                Sent.Add(new StoreLetter(Node.Self.Id, send.To, send.Message));
            else if (effect is RowsLost)
                Node = Node with { HasStopped = true };
            else if (effect is Effect.Told and not (EpochIsOpen or Abandoned or RowsMarked { Items.Count: 0 }))
                Post(effect);
        }
    }

    private void Post(object input) => Sent.Add(new StoreLetter(Node.Self.Id, Node.Self.Id, input));

    private static IEnumerable<Event> Written(IEnumerable<Effect> effects) => effects.OfType<Effect.Persist>().Select(each => each.Event);

    private static EquatableArray<CopiesArrived> With(EquatableArray<CopiesArrived> pages, CopiesArrived page) =>
        new([.. pages.Where(other => other.Source != page.Source).Append(page).OrderBy(each => each.Source.Id)]);
}
