using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Registers;
using Paxos.Remoting;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>Writes the calls and locks of one process into the story of the run, and offers them as moments for faults.</summary>
internal sealed class ProcessObserver(VirtualProcess process, ClusterFacts facts, SpecRun run) : IAppObserver
{
    private const string AkkaLease = "lease/";

    // A refusal takes no virtual time. Without a limit, an app that retries at once would keep the overload from ever ending.
    private const int MaxRefusalsAtOneTime = 20;

    // A quicker call gets one line instead of two.
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(50);

    // A call for a decision passes both the method and the actor behind it.
    private readonly HashSet<object> openDecisions = new(ReferenceEqualityComparer.Instance);

    // The version of each key that the process has read last, and how many of these reads no write has followed yet.
    private readonly Dictionary<string, (ulong Version, int Open)> reads = [];

    private (TimeSpan At, int Count) refusals;

    public bool IsQuotaFull => facts.ApiFaults.IsQuotaFull;

    public bool RefusesCall()
    {
        if (facts.ApiFaults.EndOf(RandomKind.Overload, process) is null)
            return false;
        refusals = (process.Loop.Now, refusals.At == process.Loop.Now ? refusals.Count + 1 : 1);
        return refusals.Count <= MaxRefusalsAtOneTime;
    }

    public Task? BeforeWrite(AppCall call)
    {
        var isFenced = IsFenced(call.Request);
        if (isFenced)
            run.ApiEvents.TryAdd(ApiEvent.StaleToken, 0);
        // The load also writes on the holder's node, but mostly without relying on the lock.
        var mayRelyOnLock = isFenced || (IsBackgroundWrite(call) && call.Request is not RegisterCommand { Session: > 0 });
        if (mayRelyOnLock && facts.Locks.Exists(held => held.Holder == process))
        {
            facts.HasWrittenUnderLock = true;
            if (Offer(Moment.BeforeWrite, CallWords.Of(call)))
                return ResumedAsync();
        }
        return IsBackgroundWrite(call) && Offer(Moment.Sending, CallWords.Of(call)) ? FollowAsync(call, FailAsync(call)) : null;
    }

    public Task<T> OnCallAsync<T>(AppCall call, Task<T> outcome) =>
        call.Request is RegisterCommand { IsRenewal: true } || (call.Request is Decision.Request && !openDecisions.Add(call.Request))
            ? outcome
            : FollowAsync(call, outcome);

    public void OnLock(LockEvent what, string name, ulong token, TimeSpan timeout)
    {
        // Nobody asks for the lease of a singleton or a shard before Akka.Cluster has removed its holder.
        if (name.StartsWith(AkkaLease, StringComparison.Ordinal) && facts.Takeover() > timeout)
            timeout = facts.Takeover();
        facts.LockTimeouts.Add(timeout);
        facts.HasCheckedLock |= what == LockEvent.FoundHeld;
        if (what == LockEvent.Granted)
            facts.Locks.Add(new HeldLease(process, name, timeout));
        else if (what is LockEvent.Released or LockEvent.Lost)
            facts.Locks.Remove(new HeldLease(process, name, timeout));
        if (what == LockEvent.Lost)
            facts.Count(CoveredEvent.ExpiredLock);
        FollowTerms(what, name);
        var (text, moment) = what switch
        {
            LockEvent.Granted => ($"gets '{name}' with the token {token}", Moment.LockGranted),
            LockEvent.FoundHeld => ($"checks '{name}': held with the token {token}", Moment.LockChecked),
            LockEvent.FoundLost => ($"checks '{name}': not held", (Moment?)null),
            LockEvent.Released => ($"releases '{name}'", null),
            _ => ($"loses '{name}', which it has not renewed", null),
        };
        Tell(text, isNotable: what == LockEvent.Lost || (what == LockEvent.Granted && facts.FollowsLostHolder(name)));
        if (moment is not null)
            Offer(moment.Value, text);
    }

    // Akka.Cluster decides who asks for a lease next, so its expiry would not pass it on.
    public void OnExpirable(string name, TimeSpan certainFor, Action expire)
    {
        var now = process.Loop.Now;
        if (!name.StartsWith(AkkaLease, StringComparison.Ordinal) && facts.Locks.FindLast(held => IsOwn(held, name)) is { } lease)
            facts.Terms.Add(new Term(lease, now, now + certainFor, () => process.Loop.Post(new Step(process, expire))));
    }

    public void OnLeading(string group)
    {
        if (!process.IsDead && facts.IsLeaderChange(group, process.Name))
            facts.Count(CoveredEvent.LeaderChange);
    }

    public IAsyncEnumerable<T> OnWatch<T>(string name, IAsyncEnumerable<T> events, Func<IAsyncEnumerable<T>> reopen)
    {
        run.ApiEvents.TryAdd(ApiEvent.WatchReset, 0);
        run.ApiEvents.TryAdd(ApiEvent.EndedWatch, 0);
        return new ObservedWatch<T>(name, process, this, facts.ApiFaults).ReadAsync(events, reopen);
    }

    public void OnSessionOpened(TimeSpan timeout, CancellationToken ended)
    {
        run.ApiEvents.TryAdd(ApiEvent.ExpiredSession, 0);
        var session = new HeldLease(process, "session", timeout);
        facts.Sessions.Add(session);
        ended.UnsafeRegister(_ => facts.Sessions.Remove(session), null);
    }

    public void OnSessionExpired(ulong number)
    {
        Count(ApiEvent.ExpiredSession);
        Tell($"loses its session {number}", isNotable: true);
    }

    public void Count(ApiEvent what)
    {
        if (!process.IsDead)
            run.ApiEvents[what] = run.ApiEvents.GetValueOrDefault(what) + 1;
    }

    /// <summary>Ends in a step of the process, because a pause does not hold tasks back.</summary>
    public Task ResumedAsync()
    {
        var resumed = new TaskCompletionSource();
        process.Loop.Post(new Step(process, () => resumed.SetResult()));
        return resumed.Task;
    }

    private bool IsOwn(HeldLease held, string name) => held.Holder == process && held.Name == name;

    private void FollowTerms(LockEvent what, string name)
    {
        run.ApiEvents.TryAdd(ApiEvent.RegainedLock, 0);
        if (what is LockEvent.Released or LockEvent.Lost)
            facts.Terms.RemoveAll(term => IsOwn(term.Lease, name));
        if (what == LockEvent.Lost)
            facts.LostLocks.Add((process, name));
        else if (what == LockEvent.Granted && facts.LostLocks.Remove((process, name)) && !facts.HasEnded)
            Count(ApiEvent.RegainedLock);
    }

    private async Task<T> FollowAsync<T>(AppCall call, Task<T> outcome)
    {
        var (text, began) = (CallWords.Of(call), process.Loop.Now);
        facts.Learn(call);
        var first = Tell($"{text} …", isNotable: false);
        // A member's decision can take effect only in phase 2, so its moment is the arrival of an Accept.
        if (call.IsWrite && !outcome.IsCompleted && outcome is not Task<Decision.Response>)
            Offer(Moment.CallSent, text);
        try
        {
            var answer = await outcome.ConfigureAwait(false);
            facts.HasWritten.Value?.Value |= call.IsWrite;
            if (IsBackgroundWrite(call) && Offer(Moment.Answered, text))
                await FailAsync(call, isApplied: true).ConfigureAwait(false);
            CountRefusal(call.Request is RegisterCommand && answer is Value result ? RegisterRefusal.In(result) : answer);
            var isUnknown = answer is Decision.Failed { Failure: Decision.Failure.OutcomeUnknown };
            if (isUnknown)
                facts.Count(CoveredEvent.UnknownOutcome);
            var remark = Overwritten(call.Request, answer);
            End($"{CallWords.Answer(call, answer)}{remark}", isNotable: isUnknown || remark is not null);
            if (answer is not Decision.Failed && Offer(call.IsWrite ? Moment.BeforeAnswer : Moment.Read, text))
                await HoldAnswerAsync(call).ConfigureAwait(false);
            return answer;
        }
        catch (Exception e)
        {
            facts.HasWritten.Value?.Value |= call.IsWrite && e is OutcomeUnknownException or OperationCanceledException;
            if (e is OutcomeUnknownException)
                facts.Count(CoveredEvent.UnknownOutcome);
            CountRefusal(e);
            End(CallWords.Failure(e), isNotable: true);
            throw;
        }
        finally
        {
            openDecisions.Remove(call.Request);
        }

        void End(string result, bool isNotable)
        {
            if (Tell($"{text} → {result}", isNotable) is not null && process.Loop.Now - began < Slow)
                first?.IsSuperseded = true;
        }
    }

    private void CountRefusal(object? outcome)
    {
        ApiEvent? refusal = outcome switch
        {
            Decision.Failed { Failure: Decision.Failure.NoQuorum } => ApiEvent.NoQuorum,
            Decision.Failed { Failure: Decision.Failure.Overloaded } => ApiEvent.Overloaded,
            NotAppliedException { Reason: NotAppliedReason.NoQuorum } => ApiEvent.NoQuorum,
            NotAppliedException { Reason: NotAppliedReason.Overloaded } => ApiEvent.Overloaded,
            NotAppliedException { Reason: NotAppliedReason.QuotaExceeded } => ApiEvent.QuotaExceeded,
            RegisterRefusal { Kind: RefusalKind.StaleToken } => ApiEvent.StaleToken,
            _ => null,
        };
        if (refusal is { } what)
            Count(what);
    }

    private static bool IsFenced(object request) =>
        request is RegisterCommand { Fence: > 0 } || (request is RegisterCommand.Transaction all && all.Then.Any(IsFenced));

    // Partitions fail enough calls of the load, but would seldom hit the rare writes of an actor.
    private bool IsBackgroundWrite(AppCall call) =>
        call is { IsWrite: true, Request: not (Decision.Request or RegisterCommand.OfSession) } && facts.HasWritten.Value is null;

    // Fails the write at the end of the fault that has just been drawn for it.
    private async Task<Value> FailAsync(AppCall call, bool isApplied = false)
    {
        await HoldAnswerAsync(call).ConfigureAwait(false);
        var refusal = isApplied ? null : facts.ApiFaults.EndOf(RandomKind.RefusedWrite, process);
        var loss = facts.ApiFaults.EndOf(isApplied ? RandomKind.LostAnswer : RandomKind.LostWrite, process);
        await (refusal ?? loss ?? Task.CompletedTask).WaitAsync(TimerLimits.Clamp(call.Timeout), process.Clock, call.Cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        call.Cancellation.ThrowIfCancellationRequested();
        await HoldAnswerAsync(call).ConfigureAwait(false);
        throw refusal is null
            ? new OutcomeUnknownException("The command was sent, but no answer came. It may have been applied.")
            : new NotAppliedException(NotAppliedReason.NoQuorum, "The leader is unreachable. Nothing was proposed.");
    }

    private async Task HoldAnswerAsync(AppCall call)
    {
        await ResumedAsync().ConfigureAwait(false);
        if (process.IsDead)
            throw call.IsWrite ? NodeEnd.Unknown() : NodeEnd.Unanswered();
    }

    // A lost update happens in a few milliseconds among thousands of calls, so the report must point it out.
    private string? Overwritten(object request, object? answer)
    {
        if (request is RegisterQuery.Get get && answer is RegisterAnswer found)
        {
            var (seen, earlier) = (found.Rows is [var row] ? row.Version : 0, reads.GetValueOrDefault(get.Key));
            reads[get.Key] = (seen, earlier.Version == seen ? earlier.Open + 1 : 1);
        }
        if (request is not RegisterCommand.Put put || answer is not Value result || RegisterRefusal.In(result) is not null
            || RegisterResult.Decode(result) is not { Happened: true, Version: var version })
        {
            return null;
        }
        var before = facts.Versions.GetValueOrDefault(put.Key);
        facts.Versions[put.Key] = Math.Max(before, version);
        var (read, open) = reads.GetValueOrDefault(put.Key);
        reads[put.Key] = (read, Math.Max(0, open - 1));
        return open > 0 && put is { Condition: null, Versions: null } && read < before && before < version
            ? $". This overwrites version {before}, but {process.Name} has last read version {read}"
            : null;
    }

    public StoryLine? Tell(string text, bool isNotable)
    {
        run.HasCalledPaxos = true;
        return process.IsDead ? null : run.OnCall(new RunEvent(process.Loop.Now, process.Name, null, text), isNotable);
    }

    /// <summary>Returns true if a fault has stopped the process.</summary>
    public bool Offer(Moment moment, string text)
    {
        if (process.IsDead || process.IsPaused)
            return false;
        run.Offer(new AppEvent(process.Name, moment, text));
        return process.IsPaused;
    }
}
