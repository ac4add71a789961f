using System.Globalization;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;
using Paxos.Scenarios.Invariants;
using Paxos.Scenarios.Virtual;

namespace Paxos.Verification.Simulation;

/// <summary>
/// Checks the state machines: no command takes effect twice, nothing expires too early in virtual time, and all snapshots of a slot have
/// the same bytes.
/// </summary>
internal sealed class MachineChecker(LogInvariants invariants, Schedule schedule, LogSettings settings, Marks marks)
{
    /// <summary>Keys with this first character expire. Their time to live in milliseconds follows it.</summary>
    public const char Expiring = 't';

    // The indexes at which each value was applied.
    private readonly Dictionary<string, List<ulong>> puts = new(StringComparer.Ordinal);

    // When an app sent each keyed value as a new command, not as a retry.
    private readonly Dictionary<string, List<ulong>> askedMs = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<(ulong ProposedMs, Result Result)>> answers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ulong> dueMs = new(StringComparer.Ordinal);
    private readonly Dictionary<ulong, ulong> sessions = [];
    private readonly Dictionary<ulong, ulong> timeoutsMs = [];

    // The default timeout that was in force when each session opened.
    private readonly Dictionary<ulong, ulong> defaultTimeoutsMs = [];
    private readonly HashSet<(ulong Session, ulong Sequence)> sequences = [];
    private readonly Dictionary<ulong, byte[]> snapshots = [];
    private readonly Dictionary<CommandId, EquatableArray<ulong>> renewals = [];

    // When the current slot was first proposed.
    private ulong proposedMs;

    /// <summary>The last slot that any node has applied.</summary>
    public ulong AppliedThrough { get; set; }

    private ulong NowMs => (ulong)schedule.NowUs / 1000;

    public void Asked(string value)
    {
        if (!askedMs.TryGetValue(value, out var all))
            askedMs.Add(value, all = []);
        all.Add(NowMs);
    }

    /// <summary>The result must come from a copy that was proposed after the call began.</summary>
    public void Told(string key, Value result, ulong begunMs)
    {
        if (!answers.TryGetValue(key, out var all) || !all.Exists(answer => answer.ProposedMs >= begunMs && answer.Result.Value == result))
            invariants.Break(LogInvariant.ExactlyOnce, $"the command under '{key}' of {begunMs} ms was reported as done, and no copy that was proposed since then has that result");
    }

    public void Begin(ulong firstProposedMs) => proposedMs = firstProposedMs;

    public void Applying(Value command, ulong index)
    {
        if (RegisterCommand.Decode(command) is not RegisterCommand.Put put)
            return;
        var value = put.Value.ToString();
        if (!puts.TryGetValue(value, out var indexes))
            puts.Add(value, indexes = []);
        if (indexes.Contains(index))
            return;
        if (indexes.Count > 0 && !MayComeAgain(value, indexes.Count))
            invariants.Break(LogInvariant.ExactlyOnce, $"'{value}' was applied to {put.Key} as {indexes[^1]}, and again as {index}");
        indexes.Add(index);
    }

    // A value may be applied once for each time that it was sent as a new command.
    private bool MayComeAgain(string value, int times) =>
        askedMs.TryGetValue(value, out var asked) && times < asked.Count && proposedMs >= asked[times];

    public void Renewing(Command.KeepAllAlive renewal) => renewals.Add(CommandId.Of(renewal), renewal.Sessions);

    public void SessionOpened(ulong session, ulong timeoutMs) => timeoutsMs[session] = timeoutMs;

    /// <summary>Only the first node that ends a session is checked.</summary>
    public void SessionClosed(ulong session)
    {
        if (!sessions.Remove(session, out var touchedMs))
            return;
        marks.Hit(LogMarks.SessionEnded);
        marks.Hit(timeoutsMs.ContainsKey(session), LogMarks.OwnTimeout);
        var defaultMs = defaultTimeoutsMs.GetValueOrDefault(session, settings.SessionTimeoutMs);
        if (NowMs + 1 < touchedMs + timeoutsMs.GetValueOrDefault(session, defaultMs))
            invariants.Break(LogInvariant.NothingEndsEarly, $"session {session} ended at {NowMs} ms; it had been used at {touchedMs} ms or later");
    }

    /// <summary>Called when the first node applies a slot. Its commands took effect at <paramref name="proposedMs"/> or later.</summary>
    public void Applied(ulong proposedMs, IEnumerable<Effect> effects)
    {
        foreach (var effect in effects)
        {
            if (effect is Completed { Id.Key: { } key, Result: var result })
                Answered(key, result, proposedMs);
            if (effect is Completed renewal && renewals.TryGetValue(renewal.Id, out var named))
                Renewed(named, RenewalResult.Decode(renewal.Result.Value), proposedMs);
            else if (effect is Completed { Result.Kind: not ResultKind.SessionExpired } completed)
                Touch(completed, proposedMs);
            else if (effect is Notified notified && notified.Topic.StartsWith(Expiring))
                Changed(notified, proposedMs);
        }
    }

    public void Frozen(string who, ulong slot, byte[] snapshot)
    {
        if (!snapshots.TryAdd(slot, snapshot) && !snapshots[slot].AsSpan().SequenceEqual(snapshot))
            invariants.Break(LogInvariant.Prefix, $"the snapshot of {who} of slot {slot} differs from that of another node");
    }

    private void Answered(string key, Result result, ulong proposedMs)
    {
        marks.Hit(result.Kind == ResultKind.TooLate, LogMarks.TooLate);
        if (!answers.TryGetValue(key, out var all))
            answers.Add(key, all = []);
        all.Add((proposedMs, result));
    }

    private void Renewed(EquatableArray<ulong> named, RenewalResult result, ulong proposedMs)
    {
        foreach (var session in named)
        {
            var isOpen = sessions.TryGetValue(session, out var touchedMs);
            if (isOpen == result.Ended.Contains(session))
                invariants.Break(LogInvariant.NothingEndsEarly, $"a renewal of {named} is wrong about {session}: {result.Ended} ended");
            if (isOpen)
                sessions[session] = Math.Max(touchedMs, proposedMs);
        }
    }

    private void Touch(Completed completed, ulong proposedMs)
    {
        var session = completed.Id.Session;
        if (completed.Id.Sequence != 0)
            marks.Hit(!sequences.Add((session, completed.Id.Sequence)), LogMarks.Repeated);
        if (session == 0 && completed.Id.Key is null && completed.Result.Kind == ResultKind.Done)
        {
            var reader = new CanonicalReader(completed.Result.Value.Bytes.Span);
            session = reader.Number();
            defaultTimeoutsMs.TryAdd(session, (completed.Settings ?? settings).SessionTimeoutMs);
        }
        if (session != 0)
            sessions[session] = Math.Max(sessions.GetValueOrDefault(session), proposedMs);
    }

    private void Changed(Notified notified, ulong proposedMs)
    {
        if (RegisterChange.Decode(notified.Notification).Value is not null)
        {
            dueMs[notified.Topic] = proposedMs + ulong.Parse(notified.Topic.AsSpan(1, notified.Topic.IndexOf('/') - 1), CultureInfo.InvariantCulture);
        }
        else if (dueMs.Remove(notified.Topic, out var due))
        {
            marks.Hit(LogMarks.KeyExpired);
            if (NowMs + 1 < due)
                invariants.Break(LogInvariant.NothingEndsEarly, $"{notified.Topic} expired at {NowMs} ms, and was to live until {due} ms at least");
        }
    }
}
