using Akka.Actor;
using Paxos.Actors.Roles;
using Paxos.Actors.Wire;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

/// <summary>Answers <see cref="ListNames"/> from a sorted copy of the journal's names. It stops when it is idle, which frees the copy.</summary>
/// <remarks>Invariant: a request is answered after a read of the journal that began after the request had arrived.</remarks>
internal sealed class NameIndex(GroupContext group) : UntypedActor, IWithTimers
{
    private const int NamesPerRead = 4096;

    private readonly SortedSet<string> names = new(StringComparer.Ordinal);
    private readonly Queue<Delivery> requests = [];

    // How many of the requests had arrived when the current read began.
    private int covered;
    private ulong lastRecord;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(GroupContext group) => LocalProps.Create(() => new NameIndex(group));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Delivery request when requests.Count < group.Node.Settings.MaxInFlight:
                requests.Enqueue(request);
                if (requests.Count == 1)
                    Read();
                break;
            case NamesRead read:
                foreach (var (number, name) in read.Names)
                {
                    names.Add(name);
                    lastRecord = number;
                }
                for (; read.IsLast && covered > 0; covered--)
                    Answer(requests.Dequeue());
                if (requests.Count > 0)
                    Read();
                else
                    StopAfter(group.Node.Settings.IdleAfter);
                break;
        }
    }

    private void Read()
    {
        covered = requests.Count;
        Context.Parent.Tell(new ReadNames(lastRecord, NamesPerRead));
        // A failed read has no answer. A new actor takes the repeated requests, so it cannot mistake a late answer for a current one.
        StopAfter(group.Node.Settings.OperationTimeout);
    }

    private void StopAfter(TimeSpan delay) => Timers.StartSingleTimer(PoisonPill.Instance, PoisonPill.Instance, delay);

    private void Answer(Delivery request)
    {
        var (id, _, range) = (ListNames)request.Message;
        var first = range.First;
        var from = names.Max is { } last && string.CompareOrdinal(first, last) <= 0 ? names.GetViewBetween(first, last) : [];
        var answer = new NamesListed(id, new([.. range.Page(from)]));
        if (request.From == group.Node.Self.Id)
            Context.Parent.Tell(new Delivery(request.From, "", answer));
        else
            group.Send(request.From, "", answer);
    }
}
