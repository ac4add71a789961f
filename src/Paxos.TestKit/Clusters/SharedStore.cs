using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>The database behind your app's journals, snapshot stores and queries. Its faults last until <see cref="Heal"/>.</summary>
/// <remarks>A parameter <c>name</c> limits a fault to one node or app. An unknown name throws an <see cref="ArgumentException"/>.</remarks>
public sealed class SharedStore
{
    private static readonly TimeSpan Hop = TimeSpan.FromMicroseconds(500);

    // An actor without a backoff would otherwise restart a thousand times a second.
    private static readonly TimeSpan FailAfter = TimeSpan.FromMilliseconds(50);

    private readonly SimulatedCluster cluster;
    private readonly VirtualRun run = VirtualTime.Run;
    private readonly SeededRandom random = VirtualTime.Run.Loop.Random.Fork();
    private readonly List<StoreFault> faults = [];
    private readonly Dictionary<(VirtualProcess, string), Task> lastRequests = [];
    private Action<StoreRequest, Moment>? onWrite;

    internal SharedStore(SimulatedCluster cluster) => this.cluster = cluster;

    /// <summary>The number of requests that an outage has failed, so that a spec can assert that its fault has happened.</summary>
    public int Failures { get; private set; }

    /// <summary>Adds 25 to 100 % of this latency to each request, which normally takes 1.5 ms.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is negative.</exception>
    public void Slow(TimeSpan latency, string? name = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(latency, TimeSpan.Zero);
        Begin(name, latency, "has a slow store");
    }

    /// <summary>Lets all requests fail with a <see cref="TimeoutException"/>. A write in progress may be stored all the same.</summary>
    public void Fail(string? name = null) => Begin(name, latency: null, "cannot reach the store");

    /// <summary>Ends all faults of the store.</summary>
    public void Heal()
    {
        faults.Clear();
        Note(name: null, "has a healthy store");
    }

    /// <summary>Crashes the next process that stores an event or a snapshot. Call it before the write, and await it afterwards.</summary>
    /// <param name="isStored">True: the event is stored, but its actor never learns of that. False: the event is lost.</param>
    /// <param name="persistenceId">Null: any actor of your app.</param>
    /// <returns>The name of the node or app, which stays down.</returns>
    /// <exception cref="TimeoutException">No such write has happened in time.</exception>
    public async Task<string> CrashDuringWriteAsync(bool isStored = false, string? persistenceId = null)
    {
        (string Name, Task Ended)? crash = null;
        onWrite += Crash;
        try
        {
            await cluster.UntilAsync(() => crash is not null, $"{persistenceId ?? "the app"} persists an event");
        }
        finally
        {
            onWrite -= Crash;
        }
        await crash!.Value.Ended;
        return crash.Value.Name;

        void Crash(StoreRequest write, Moment moment)
        {
            if (moment == (isStored ? Moment.Persisted : Moment.Persisting) && (persistenceId ?? write.Id) == write.Id)
                crash ??= (write.Process.Name, run.Loop.Outside.RunAsync(() => cluster.CrashAsync(write.Process.Name)));
        }
    }

    /// <summary>Begins a fault for the app's requests from the running process, and returns the action that ends it.</summary>
    /// <inheritdoc cref="StoreFault"/>
    internal Action BeginRandom(Machine machine, TimeSpan? latency)
    {
        var process = machine.Running!.Process;
        var fault = new StoreFault(request => request.Process == process && IsOfRunningApp(request), latency);
        faults.Add(fault);
        return () => faults.Remove(fault);
    }

    /// <summary>Does the work when the request reaches the database. The requests of a process for one id stay in order.</summary>
    /// <remarks>A request waits while its process is paused, so the write of a former owner can arrive late.</remarks>
    internal Task<T> RunAsync<T>(StoreRequest request, Func<T> work)
    {
        var answer = RunAfterAsync(lastRequests.GetValueOrDefault((request.Process, request.Id), Task.CompletedTask), request, work);
        if (request.Id is not "")
            lastRequests[(request.Process, request.Id)] = answer;
        return answer;
    }

    private async Task<T> RunAfterAsync<T>(Task previous, StoreRequest request, Func<T> work)
    {
        var outcome = "not stored";
        try
        {
            // An answer that the app has sent before its write leaves the process meanwhile.
            await request.Process.Clock.DelayAsync(Hop).ConfigureAwait(false);
            Offer(request, Moment.Persisting);
            await TravelAsync(request, previous).ConfigureAwait(false);
            var result = work();
            outcome = "stored, but not confirmed";
            Offer(request, Moment.Persisted);
            await TravelAsync(request, previous).ConfigureAwait(false);
            Tell(request, "stored", isNotable: false);
            return result;
        }
        catch (Exception e)
        {
            Tell(request, $"{outcome}: {e.Message}", isNotable: true);
            throw;
        }
    }

    private async Task TravelAsync(StoreRequest request, Task previous)
    {
        await request.Process.Clock.DelayAsync(Hop).ConfigureAwait(false);
        if (faults.Where(fault => fault.Hits(request)).Max(fault => fault.Latency) / 2 is { } oneWay)
            await request.Process.Clock.DelayAsync(random.Between(oneWay / 4, oneWay)).ConfigureAwait(false);
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (request.Process.IsDead)
            throw new OperationCanceledException("The process has died.");
        if (!faults.Exists(fault => fault.Latency is null && fault.Hits(request)))
            return;
        await request.Process.Clock.DelayAsync(FailAfter).ConfigureAwait(false);
        Failures++;
        request.Process.StoreFailedAt = run.Loop.Now;
        throw new TimeoutException("The shared store is unavailable.");
    }

    private bool IsOfRunningApp(StoreRequest request) =>
        request.IsOfApp && cluster.Machines[request.Process.Name].Running?.Process == request.Process;

    private void Offer(StoreRequest request, Moment moment)
    {
        if (request.Id is "" && moment == Moment.Persisting && IsOfRunningApp(request))
            cluster.Spec.Offer(new AppEvent(request.Process.Name, Moment.Querying, "query"));
        if (request.Written is [] || !IsOfRunningApp(request))
            return;
        onWrite?.Invoke(request, moment);
        cluster.Spec.Offer(new AppEvent(request.Process.Name, moment, request.Written[0].GetType().Name));
    }

    private void Tell(StoreRequest request, string outcome, bool isNotable)
    {
        foreach (var each in request.IsOfApp ? request.Written : [])
        {
            var text = $"'{request.Id}' persists {EventChart.Say(each)} → {outcome}";
            cluster.Spec.OnCall(new RunEvent(run.Loop.Now, request.Process.Name, null, text), isNotable);
        }
    }

    private void Begin(string? name, TimeSpan? latency, string note)
    {
        Note(name, note);
        faults.Add(new StoreFault(request => (name ?? request.Process.Name) == request.Process.Name, latency));
    }

    private void Note(string? name, string text)
    {
        foreach (var each in name is null ? cluster.Machines.Keys : [cluster.Known(name).Name])
            run.Events.Note(each, text);
    }

    /// <remarks>Without a latency, the requests fail.</remarks>
    private sealed record StoreFault(Predicate<StoreRequest> Hits, TimeSpan? Latency);
}

/// <param name="Id">The persistence id. Empty: the request is a query.</param>
/// <param name="Written">The events or the snapshot. Empty: the request reads or deletes.</param>
internal sealed record StoreRequest(VirtualProcess Process, string Id, IReadOnlyList<object> Written)
{
    /// <summary>False for the state of Akka.Cluster.Sharding itself.</summary>
    public bool IsOfApp => Id.Split('/') is not (["", "system", _, _, "singleton", "coordinator"] or ["", "sharding", ..]);
}
