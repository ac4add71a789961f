using Akka.Actor;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Decisions;
using Paxos.Actors.Limits;
using Paxos.Actors.SingleDecree;
using Paxos.Actors.Users;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Reception;

/// <summary>The decisions for which one client waits at this node. The client asks which waits are over, with one call for all.</summary>
/// <remarks>It keeps no values, because ten thousand of them may arrive at once. The client reads each one.</remarks>
/// <param name="memory">Counts the waits that are over. The <see cref="WaitsActor"/> counts the others.</param>
internal sealed class OpenWaits(ulong id, IActorRef endpoint, SharedBuffer.Part memory, TimeProvider time)
{
    private const int NameBytes = 128;
    private const double MaxLoad = 1.5;

    // Well below the timeout of the caller.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    private readonly Lock gate = new();
    private readonly Dictionary<string, LongCall> waiting = new(StringComparer.Ordinal);

    // The value is true if the node had no room for the wait.
    private readonly Dictionary<string, bool> over = new(StringComparer.Ordinal);
    private TaskCompletionSource news = new();
    private ulong nextPage;
    private long askedAt;

    public ulong Id => id;

    /// <summary>The user whose permissions the names were checked against. Null: the cluster has no users.</summary>
    public User? User { get; init; }

    public TimeSpan IdleFor => time.GetElapsedTime(askedAt);

    /// <summary>Changes the set at once, and answers when a wait is over, at the next call, or after 2 seconds.</summary>
    /// <param name="mayRead">If it returns false, the wait is over, and the client's read gets the reason.</param>
    /// <exception cref="WatchLostException">A call was lost or repeated, or the client adds names and ignores their refusal.</exception>
    public async Task<Proto.WaitPage> NextAsync(Proto.WaitNext next, Predicate<string> mayRead)
    {
        Task woken;
        lock (gate)
        {
            if (next.Page != nextPage++ || memory is { TotalLoad: >= MaxLoad, IsFull: true })
                throw new WatchLostException();
            askedAt = time.GetTimestamp();
            foreach (var name in next.Removed)
                Remove(name);
            foreach (var name in next.Added.Where(name => !waiting.ContainsKey(name)))
                Add(name, mayRead);
            news.TrySetResult();
            news = new(TaskCreationOptions.RunContinuationsAsynchronously);
            woken = over.Count > 0 ? Task.CompletedTask : news.Task;
        }
        await woken.WaitAsync(LongestWait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var page = new Proto.WaitPage();
        lock (gate)
        {
            foreach (var (name, isRefused) in over.Take(CallContract.MaxWaitNames))
                (isRefused ? page.Refused : page.Over).Add(name);
        }
        return page;
    }

    public void End()
    {
        lock (gate)
            waiting.Keys.ToList().ForEach(Remove);
        memory.Close();
    }

    private void Add(string name, Predicate<string> mayRead)
    {
        if (!mayRead(name))
        {
            NoteOver(name, isRefused: false);
            return;
        }
        waiting.Add(name, new LongCall(new Decision.Wait(name, Timeout.InfiniteTimeSpan), OnEnded));
        endpoint.Tell(waiting[name], ActorRefs.NoSender);
    }

    private void Remove(string name)
    {
        if (over.Remove(name))
            memory.Add(-BytesOf(name));
        if (waiting.Remove(name, out var call))
            endpoint.Tell(new CallCanceled(call), ActorRefs.NoSender);
    }

    private void NoteOver(string name, bool isRefused) => memory.Add(over.TryAdd(name, isRefused) ? BytesOf(name) : 0);

    private static int BytesOf(string name) => NameBytes + (name.Length * sizeof(char));

    private void OnEnded(Decision.Response response)
    {
        lock (gate)
        {
            if (!waiting.Remove(response.Name, out var call))
                return;
            // This may be the end of an earlier wait for the same name.
            endpoint.Tell(new CallCanceled(call), ActorRefs.NoSender);
            NoteOver(response.Name, isRefused: response is Decision.Failed { Failure: Decision.Failure.Overloaded });
            news.TrySetResult();
        }
    }
}
