using Paxos.Actors.ClientWire;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;
using Paxos.Actors.State;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>
/// The waits of a client for decisions. One loop keeps the member's <c>OpenWaits</c> equal to them. After any failure, it gives all
/// names to its member again, which may be another one.
/// </summary>
internal sealed class RemoteWaits(ClientCalls client)
{
    private const int ReadsAtOnce = 64;

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private readonly Pace reads = new(ReadsAtOnce, client.Sessions.Platform.Time);

    // The callers of each name. Their tasks complete when the name is worth a read.
    private readonly Dictionary<string, HashSet<TaskCompletionSource>> callers = new(StringComparer.Ordinal);

    // What the member has not been told yet. A name in both is removed first.
    private readonly HashSet<string> added = new(StringComparer.Ordinal), removed = new(StringComparer.Ordinal);
    private TaskCompletionSource changed = new();
    private bool isRunning;

    private TimeProvider Time => client.Sessions.Platform.Time;

    public async Task<string> WaitAsync(string name, CancellationToken ct)
    {
        if (InstanceName.Problem(name) is { } problem)
            throw new ArgumentException(problem);
        while (true)
        {
            await UntilOverAsync(name, ct).ConfigureAwait(false);
            await reads.EnterAsync(ct).ConfigureAwait(false);
            try
            {
                if (await client.ReadDecisionAsync(name, ct, isLimited: false).ConfigureAwait(false) is { } value)
                    return value;
            }
            catch (PaxosException e) when (Retries.MayPass(e, client.Sessions))
            {
                await reads.PauseAsync(ct).ConfigureAwait(false);
            }
            finally
            {
                reads.Leave();
            }
            await Task.Delay(PauseAfterFailure, Time, ct).ConfigureAwait(false);
        }
    }

    private async Task UntilOverAsync(string name, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var caller = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        bool starts;
        lock (gate)
        {
            if (callers.TryAdd(name, []))
                Note(added, name);
            callers[name].Add(caller);
            (starts, isRunning) = (!isRunning, true);
        }
        if (starts)
            _ = Time.Detached(RunAsync);
        try
        {
            await caller.Task.MayBeAbandoned().WaitAsync(ct).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            lock (gate)
            {
                if (callers.TryGetValue(name, out var others) && others.Remove(caller) && others.Count == 0)
                    End(name, failure: null);
            }
            throw;
        }
    }

    private async Task RunAsync()
    {
        while (Begin())
        {
            try
            {
                await FollowAsync((ulong)client.Sessions.Platform.Random.NextInt64()).ConfigureAwait(false);
            }
            catch (Exception e) when (e is WatchLostException || Retries.MayPass(e, client.Sessions))
            {
                await Task.Delay(PauseAfterFailure, Time).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                lock (gate)
                    callers.Keys.ToList().ForEach(name => End(name, e));
            }
        }
    }

    // Prepares a new set at the member. Returns false if nobody waits.
    private bool Begin()
    {
        lock (gate)
        {
            removed.Clear();
            added.UnionWith(callers.Keys);
            return isRunning = callers.Count > 0;
        }
    }

    // A change cannot wait for the open call, so it is sent in the next one, which ends the open one.
    private async Task FollowAsync(ulong id)
    {
        Task<Proto.Reply>? open = null;
        for (var page = 0UL; TakeChanges(id, page) is var (next, nextChange); page++)
        {
            var call = client.CallAsync(new Proto.Call { Wait = next }, mayRepeat: false, CancellationToken.None, isLimited: false)
                .MayBeAbandoned();
            if (open is not null)
                Take((await open.ConfigureAwait(false)).Waits);
            open = await Task.WhenAny(call, nextChange).ConfigureAwait(false) == call ? null : call;
            if (open is null)
                Take((await call.ConfigureAwait(false)).Waits);
        }
    }

    // Returns null if nobody waits, and the member knows that.
    private (Proto.WaitNext Next, Task NextChange)? TakeChanges(ulong id, ulong page)
    {
        lock (gate)
        {
            if (callers.Count == 0 && removed.Count == 0)
                return null;
            var next = new Proto.WaitNext { Id = id, Page = page, Removed = { removed.Take(CallContract.MaxWaitNames) } };
            removed.ExceptWith(next.Removed);
            next.Added.Add(added.Where(name => !removed.Contains(name)).Take(CallContract.MaxWaitNames));
            added.ExceptWith(next.Added);
            changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return (next, added.Count + removed.Count > 0 || callers.Count == 0 ? Task.CompletedTask : changed.Task);
        }
    }

    private void Take(Proto.WaitPage page)
    {
        lock (gate)
        {
            foreach (var name in page.Over)
                End(name, failure: null);
            foreach (var name in page.Refused)
                End(name, new NotAppliedException(
                    NotAppliedReason.Overloaded, "Too many callers are waiting for decisions on the member. Try again later."));
        }
    }

    private void End(string name, Exception? failure)
    {
        added.Remove(name);
        Note(removed, name);
        callers.Remove(name, out var ended);
        foreach (var caller in ended ?? [])
            _ = failure is null ? caller.TrySetResult() : caller.TrySetException(failure);
    }

    private void Note(HashSet<string> changes, string name)
    {
        changes.Add(name);
        changed.TrySetResult();
    }
}
