using Akka.Actor;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

/// <param name="known">The names that its store has are left out. Null: the page has all names.</param>
internal sealed class PageReader(GroupContext group, IActorRef roles, PageWanted page, KnownValues? known) : UntypedActor, IWithTimers
{
    // A journal on another machine needs several reads at a time.
    private const int MaxReaders = 16;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, InstanceCopy?> read = new(StringComparer.Ordinal);
    private readonly HashSet<string> awaited = new(StringComparer.Ordinal);
    private readonly HashSet<string> stored = new(StringComparer.Ordinal);
    private readonly HashSet<string> mustLoad = new(StringComparer.Ordinal);
    private readonly IActorRef?[] readers = new IActorRef?[MaxReaders];
    private readonly PaxosSettings settings = group.Node.Settings;
    private NamesRead? list;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Timers.StartSingleTimer(GiveUp.Instance, GiveUp.Instance, Patience);
        Timers.StartPeriodicTimer(Again.Instance, Again.Instance, settings.Retry.Max);
        Ask();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case NamesRead names when list is null:
                list = names;
                awaited.UnionWith(names.Names.Select(each => each.Name).Where(name => known?.IsMarked(name) != true));
                Ask();
                FinishWhenRead();
                break;
            case InstanceRead instance when awaited.Remove(instance.Name):
                read[instance.Name] = instance.Copy;
                FinishWhenRead();
                break;
            case NotLoaded instance when stored.Add(instance.Name):
                (readers[stored.Count % MaxReaders] ??= Context.ActorOf(StoredInstanceReader.Props(group))).Tell(instance);
                break;
            case ReadInstance again:
                mustLoad.Add(again.Name);
                roles.Tell(again);
                break;
            case Again:
                Ask();
                break;
            // The node that wants the page asks again.
            case GiveUp:
                Context.Parent.Tell(new PageFailed(page));
                Context.Stop(Self);
                break;
        }
    }

    private void Ask()
    {
        if (list is null)
            roles.Tell(new ReadNames(page.After, settings.PageNames));
        foreach (var name in awaited)
            roles.Tell(new ReadInstance(name, mustLoad.Contains(name)));
    }

    // The page takes as many instances as fit, but at least one.
    private void FinishWhenRead()
    {
        if (awaited.Count > 0)
            return;
        var items = new List<InstanceCopy>();
        var next = page.After;
        var bytes = 0;
        var isCut = false;
        var isSettled = read.Values.All(copy => copy?.Chosen is not null);
        foreach (var (number, name) in list!.Names)
        {
            // A name may be in the list more than once.
            if (read.Remove(name, out var copy) && copy is not null)
            {
                bytes += name.Length + (copy.Chosen ?? copy.Accepted!.Value.Value).Bytes.Length;
                isCut = items.Count > 0 && bytes > settings.Log.Options.PageBytes;
                if (isCut)
                    break;
                items.Add(copy);
            }
            next = number;
        }
        Context.Parent.Tell(new PageRead(page, next, IsLast: list.IsLast && !isCut, items, isSettled));
        Context.Stop(Self);
    }

    private sealed record Again : INoSerializationVerificationNeeded
    {
        public static readonly Again Instance = new();
    }

    private sealed record GiveUp : INoSerializationVerificationNeeded
    {
        public static readonly GiveUp Instance = new();
    }

    public static Props Props(GroupContext group, IActorRef roles, PageWanted page, KnownValues? known = null) =>
        LocalProps.Create(() => new PageReader(group, roles, page, known));
}
