using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Limits;
using Paxos.Actors.Platforms;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

/// <summary>Holds the callers that wait for decisions, until this node learns the value or the name is retired.</summary>
/// <remarks>
/// Each name is read once. Afterwards its value arrives by itself: in a <see cref="Chosen"/>, or in a page of another store. Only a value
/// whose proposer has died reaches nobody. So the actor asks the voters at intervals which names they have accepted and not stored, with
/// one question for all names. A read finishes such an instance.
/// </remarks>
/// <param name="decisions">Answers a <see cref="Decision.Read"/>.</param>
internal sealed class WaitsActor(GroupContext group, IActorRef decisions) : RestartingActor, IWithTimers
{
    /// <summary>Tells the actor that it may have missed a value.</summary>
    public static readonly object ReadAgain = new Signal();

    // The objects of a call and its caller's task, and their entries in the tables here or of a client.
    private const int WaitBytes = 640;
    private const int ReadsAtOnce = 64;
    private const string WhyRestarted = "The node has met an error. Wait again.";

    private static readonly Signal Round = new();

    private readonly Dictionary<string, HashSet<LongCall>> byName = new(StringComparer.Ordinal);
    private readonly Dictionary<IActorRef, HashSet<LongCall>> bySender = [];
    private readonly SharedBuffer.Part memory = group.Node.Settings.Buffers.Waits.NewPart();

    // The names that need a read, and those with a read in progress.
    private readonly HashSet<string> unread = new(StringComparer.Ordinal);
    private readonly HashSet<string> reading = new(StringComparer.Ordinal);
    private RetiredRanges retired;
    private ulong question;
    private int turn;

    // After a failed read, the others wait for the next round, because they would fail too.
    private bool isPaused;

    public ITimerScheduler Timers { get; set; } = null!;

    private DecisionBoard Board => group.Node.Board.Decisions;

    // Then no page brings a value whose Chosen was lost.
    private bool StoresNothing => !group.Node.Board.StoreTakesPages;

    public static Props Props(GroupContext group, IActorRef decisions) => LocalProps.Create(() => new WaitsActor(group, decisions));

    protected override void PostStop() =>
        FailAll(Decision.Failure.NotMember, group.Node.Board.Refusal?.Message ?? "This node has stopped.");

    protected override void PreRestart(Exception reason, object message) => FailAll(Decision.Failure.NoQuorum, WhyRestarted);

    protected override void Abandon(object message)
    {
        if (message is LongCall call && byName.GetValueOrDefault(call.Request.Name)?.Contains(call) != true)
            call.Fail(Decision.Failure.NoQuorum, WhyRestarted);
    }

    protected override void Handle(object message)
    {
        switch (message)
        {
            case LongCall call:
                Add(call);
                break;
            case CallCanceled canceled:
                Remove(canceled.Call);
                break;
            case TimedOut { Call: var call } when Remove(call):
                decisions.Tell(new Decision.Read(call.Request.Name), call.Sender);
                break;
            case Terminated gone:
                bySender.GetValueOrDefault(gone.ActorRef)?.ToList().ForEach(call => Remove(call));
                break;
            case Delivery { Message: Chosen chosen, Name: var name } when byName.ContainsKey(name):
                End(Decision.ResponseTo(name, chosen)!);
                break;
            case Relayed { Told: RowsMarked marked }:
                OnMarked(marked);
                break;
            case Delivery { Message: NamesListed open } when open.Id == question:
                unread.UnionWith(open.Names.Where(name => byName.ContainsKey(name) && !reading.Contains(name)));
                break;
            case Decision.Response response:
                OnRead(response);
                break;
            case Signal when message == ReadAgain:
                unread.UnionWith(byName.Keys);
                break;
            case Signal:
                OnRound();
                break;
        }
        Read();
    }

    private void FailAll(Decision.Failure failure, string why)
    {
        memory.Close();
        foreach (var call in byName.Values.SelectMany(calls => calls))
            call.Fail(failure, why);
    }

    private void Add(LongCall call)
    {
        (var wait, call.IsTaken) = ((Decision.Wait)call.Request, true);
        if (Decision.ResponseTo(wait.Name, Board.Known?.TryAnswer(wait.Name)) is { } known)
        {
            call.End(known);
            return;
        }
        if (memory.TotalLoad >= 1)
        {
            call.Fail(Decision.Failure.Overloaded, "Too many callers wait for decisions here (paxos.memory-bytes). Try again later.");
            return;
        }
        memory.Add(BytesOf(call));
        if (Join(byName, wait.Name, call))
            unread.Add(wait.Name);
        if (call.Sender is { } sender && Join(bySender, sender, call))
            Context.Watch(sender);
        if (wait.HasTimeout)
            Timers.StartSingleTimer(call, new TimedOut(call), wait.Timeout);
        if (!Timers.IsTimerActive(Round))
            Timers.StartPeriodicTimer(Round, Round, group.Node.Settings.Retry.Max);
    }

    private bool Remove(LongCall call)
    {
        var name = call.Request.Name;
        if (byName.GetValueOrDefault(name)?.Contains(call) != true)
            return false;
        memory.Add(-BytesOf(call));
        Timers.Cancel(call);
        if (Leave(byName, name, call))
            unread.Remove(name);
        if (call.Sender is { } sender && Leave(bySender, sender, call))
            Context.Unwatch(sender);
        return true;
    }

    private void End(Decision.Response response)
    {
        foreach (var call in byName.GetValueOrDefault(response.Name)?.ToList() ?? [])
        {
            call.End(response);
            Remove(call);
        }
    }

    private void OnMarked(RowsMarked marked)
    {
        foreach (var (name, value) in marked.Items.Where(row => byName.ContainsKey(row.Name)))
            End(new Decision.Decided(name, value.ToString()));
        if (retired == marked.Retired)
            return;
        retired = marked.Retired;
        foreach (var name in byName.Keys.Where(retired.Covers).ToList())
            End(Decision.RetiredBy(retired.Find(name)!, name));
    }

    private void OnRead(Decision.Response response)
    {
        reading.Remove(response.Name);
        if (response is Decision.Decided or Decision.Failed { Failure: Decision.Failure.Retired })
        {
            End(response);
        }
        else if (response is Decision.Failed && byName.ContainsKey(response.Name))
        {
            unread.Add(response.Name);
            isPaused = true;
        }
    }

    private void OnRound()
    {
        isPaused = false;
        if (byName.Count == 0)
        {
            Timers.Cancel(Round);
            return;
        }
        if (StoresNothing && unread.Count == 0)
        {
            turn = turn + ReadsAtOnce < byName.Count ? turn + ReadsAtOnce : 0;
            unread.UnionWith(byName.Keys.Skip(turn).Take(ReadsAtOnce));
        }
        question = (ulong)group.Node.Platform.Random.NextInt64();
        var list = new ListNames(question, group.Configuration.VoterEpoch, new NameRange("", "", NameRange.MaxLimit)) { OnlyOpen = true };
        foreach (var (voter, _) in group.Configuration.Voters)
        {
            if (voter == group.Node.Self.Id)
                Context.Parent.Tell(new Delivery(voter, "", list));
            else
                group.Send(voter, "", list);
        }
    }

    private void Read()
    {
        if (isPaused || unread.Count == 0 || reading.Count > ReadsAtOnce / 2)
            return;
        foreach (var name in unread.Where(name => !reading.Contains(name)).Take(ReadsAtOnce - reading.Count).ToList())
        {
            unread.Remove(name);
            reading.Add(name);
            decisions.Tell(new Decision.Read(name));
        }
    }

    private static long BytesOf(LongCall call) => WaitBytes + (call.Request.Name.Length * sizeof(char));

    // Returns true for the first call with this key.
    private static bool Join<TKey>(Dictionary<TKey, HashSet<LongCall>> table, TKey key, LongCall call)
        where TKey : notnull
    {
        if (!table.TryGetValue(key, out var calls))
            table.Add(key, calls = []);
        return calls.Add(call) && calls.Count == 1;
    }

    // Returns true for the last call with this key.
    private static bool Leave<TKey>(Dictionary<TKey, HashSet<LongCall>> table, TKey key, LongCall call)
        where TKey : notnull => table[key].Remove(call) && table[key].Count == 0 && table.Remove(key);

    private sealed class Signal : INoSerializationVerificationNeeded;

    private sealed record TimedOut(LongCall Call) : INoSerializationVerificationNeeded;
}
