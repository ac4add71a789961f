// Only the type Stream is used, and the host decides whether it is a file or memory.
#pragma warning disable RS0030
using System.Diagnostics.CodeAnalysis;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Log;

/// <summary>
/// Applies the log to a state machine on one node, and adds sessions, idempotency keys, the log's time, deadlines and a digest. Its state
/// and all results depend only on the entries.
/// </summary>
internal sealed class Replica : ILogConsumer, ISnapshotSource, ICommandRunner
{
    private const int MaxErrorCharacters = 1024;
    private const int MaxConfigurations = 64;
    private const int MaxFailures = 8;

    private readonly IStateMachine machine;
    private readonly Sessions sessions;
    private readonly IdempotencyKeys keys;
    private readonly AppWrites apps = new();
    private readonly Generations generations = new();
    private readonly ExactlyOnce exactlyOnce;
    private readonly RunningDigest digest;
    private readonly MachineOutput output;
    private readonly StateHashes hashes;
    private readonly WatchHistory history;
    private readonly List<InForce> configurations = [];
    private readonly Queue<(ulong Slot, Exception Cause)> failures = new();

    // OnTime threw an exception in the last slot. The next slot calls it again, but the leader proposes no entry only for this.
    private bool hasFailedOnTime;

    // Counts all commands, also invalid ones. A session's number is the count at its opening.
    private ulong commands;

    // Of the batch that is being applied.
    private long limitBytes;
    private long resultBytes;

    private Succession succession;
    private EntryRules rules;

    public Replica(IStateMachine machine, LogSettings assumed, HistoryLimits historyLimits = default)
        : this(machine, new ReplicatedSettings(assumed, machine.Settings), historyLimits)
    {
    }

    /// <param name="assumed">The settings until the log names others, see <see cref="EntryRules.SettingsAreReplicated"/>.</param>
    /// <param name="historyLimits">By default, the replica keeps no notifications.</param>
    public Replica(IStateMachine machine, ReplicatedSettings assumed, HistoryLimits historyLimits = default)
    {
        this.machine = machine;
        sessions = new Sessions(assumed.Log);
        keys = new IdempotencyKeys(assumed.Log);
        exactlyOnce = new ExactlyOnce(sessions, keys, apps, generations, this);
        digest = new RunningDigest(assumed.Log.DigestInterval);
        history = new WatchHistory(historyLimits);
        output = new MachineOutput(digest, history);
        hashes = new StateHashes(machine);
        Use(assumed);
    }

    public ulong AppliedSlot { get; private set; }

    public ulong Index { get; private set; }

    public ulong TimeMs { get; private set; }

    /// <summary>
    /// The last entry from which the leader's clock has counted on from <see cref="TimeMs"/>: a batch, or the no-op of a new leader.
    /// <c>WallMs</c> is 0 if it is unknown. This is not part of the replicated state, and no result may depend on it.
    /// </summary>
    public (ulong Slot, ulong WallMs) TimeOrigin { get; private set; }

    public ulong DueMs => Math.Min(Math.Min(sessions.DueMs, keys.DueMs), hasFailedOnTime ? ulong.MaxValue : machine.DueMs);

    // A state machine that counts in signed numbers, such as ZooKeeper's tree, reports long.MaxValue if it has no deadline.
    public bool HasUserDeadline => sessions.HasSessionOfApp || (!hasFailedOnTime && machine.DueMs < long.MaxValue);

    public ulong Rules => rules.Number;

    public ReplicatedSettings Settings { get; private set; }

    public int Version { get; private set; }

    /// <summary>
    /// The operator's last resort. Up to this slot, a command that cannot be decoded fails, instead of stopping the replica. It must be
    /// the same on all nodes.
    /// </summary>
    public ulong SkipsUndecodableThrough { get; init; }

    /// <summary>Null outside the test kit.</summary>
    public IReplicaObserver? Observer { get; init; }

    /// <summary>The last exceptions of the state machine, the oldest first. They are not part of the replicated state.</summary>
    public IReadOnlyCollection<(ulong Slot, Exception Cause)> Failures => failures;

    /// <summary>A copy of the list of the latest notifications. They are not part of the replicated state.</summary>
    public FrozenHistory History => new(history.WholeAfter, history.ToArray());

    /// <inheritdoc cref="StateHashes.Failure"/>
    public Exception? HashFailure => hashes.Failure;

    /// <summary>True if the last <see cref="Restore"/> gave a state with another hash than the frozen state had.</summary>
    public bool RestoreChangedHash { get; private set; }

    public ulong Digest => digest.Digest;

    public Ballot Ballot { get; private set; }

    public int SessionCount => sessions.Count;

    /// <inheritdoc cref="IStateMachine.SizeBytes"/>
    public long SizeBytes => machine.SizeBytes;

    /// <summary>The memory of the idempotency keys and their results.</summary>
    public long KeyBytes => keys.Bytes + (keys.Hashes.Count * KeyHashes.BytesPerKey);

    /// <inheritdoc cref="IdempotencyKeys.UserKeys"/>
    public long UserKeys => keys.UserKeys;

    /// <summary>The limit for <see cref="UserKeys"/> in the last batch. 0 if its rules have none.</summary>
    public long KeyCapacity => rules.KeysOutliveResults ? keys.Capacity : 0;

    /// <summary>Empty, except in the group in which the members change.</summary>
    public GroupRoster Roster { get; private set; } = GroupRoster.Empty;

    /// <summary>False while this replica applies old entries, which have no reports for the <see cref="Roster"/>.</summary>
    public bool KeepsRoster => rules.GroupsHaveRoster;

    /// <summary>
    /// The last 64 configurations in the log, in order. Decisions were passed on from one set of voters to the next
    /// (<see cref="SingleDecree.Epochs"/>), so the earlier ones are needed too.
    /// </summary>
    public IReadOnlyList<InForce> Configurations => configurations;

    public InForce? InForce => configurations is [.., var last] ? last : null;

    /// <summary>Returns the <see cref="Digest"/> after this slot, or null if it was not kept.</summary>
    public ulong? DigestAt(ulong slot) => digest.At(slot);

    /// <summary>Like <see cref="DigestAt"/>, but also knows the most recent slots, whatever their numbers.</summary>
    public ulong? RecentDigestAt(ulong slot) => slot == AppliedSlot ? Digest : digest.Recent(slot) ?? digest.At(slot);

    public (ulong Slot, ulong Digest)? NewestMark => digest.Newest;

    /// <summary>Returns the <see cref="IStateMachine.StateHash"/> after the last slot or a recent mark. Null: it is not known.</summary>
    public ulong? StateHashAt(ulong slot)
    {
        if (slot == AppliedSlot)
            hashes.Keep(slot);
        return hashes.At(slot);
    }

    public Value Query(Value question) => machine.Query(question);

    /// <summary>Answers a question without encoding it. The question must not change the state.</summary>
    public TAnswer Query<TAnswer>(Func<IStateMachine, TAnswer> question) => question(machine);

    /// <exception cref="ReplicaStoppedException">This node cannot apply the entry.</exception>
    public void Apply(ulong slot, Entry entry, Effects effects)
    {
        if (slot != AppliedSlot + 1)
            throw new InvalidOperationException($"Slot {slot} cannot follow slot {AppliedSlot}. Entries are applied in order, each once.");
        AppliedSlot = slot;
        digest.Mix(slot);
        switch (entry.Kind)
        {
            case EntryKind.NoOp:
                TimeOrigin = (slot, 0);
                break;
            case EntryKind.Batch:
                Apply(Batch.Decode(entry.Value), effects);
                break;
            case EntryKind.Configuration when Protocol.Configuration.Decode(entry.Value) is var next && next.Epoch > (InForce?.Configuration.Epoch ?? 0):
                configurations.Add(new InForce(next, slot));
                Roster = Roster.After(next);
                if (configurations.Count > MaxConfigurations)
                    configurations.RemoveAt(0);
                break;
        }
        if (rules.DigestCoversEntries)
            digest.Mix(entry);
        digest.Mark(slot);
        if (digest.Newest?.Slot == slot)
            hashes.Keep(slot);
        Observer?.OnApplied(this, entry);
    }

    /// <summary>Returns a view of the current state. Any thread may write it later, while this replica applies more entries.</summary>
    /// <remarks>It has no <see cref="History"/>, so equal replicas write equal bytes, and a backup has no deleted values.</remarks>
    public ISnapshotView Freeze() => Freeze(carried: null);

    /// <summary>Like <see cref="Freeze()"/>, but with the <see cref="History"/> if the rules allow it.</summary>
    public ISnapshotView FreezeWithHistory() => Freeze(rules.SnapshotsCarryHistory ? History : null);

    ISnapshotView ISnapshotSource.Freeze()
    {
        Observer?.OnFreezing();
        return FreezeWithHistory();
    }

    private ReplicaSnapshot Freeze(FrozenHistory? carried) => new(
        new ReplicaState(AppliedSlot, rules, Ballot, TimeMs, commands, Index, [.. configurations], Digest, [.. digest.Marks])
        {
            Succession = succession,
            Forgotten = keys.Forgotten,
            Roster = Roster,
            RevokedThrough = generations.RevokedThrough,
            Settings = Settings,
            Version = Version,
            ForgottenWrites = apps.Forgotten,
            StateHash = hashes.Compute(),
        },
        carried,
        sessions.Freeze(),
        keys.Freeze(),
        keys.Hashes.Freeze(),
        apps.Freeze(),
        FreezeMachine());

    private ISnapshotView FreezeMachine()
    {
        machine.SnapshotRules = SnapshotRules.Of(rules);
        return machine.Freeze();
    }

    /// <summary>Replaces the state. After an exception, the replica must not be used any more.</summary>
    /// <exception cref="InvalidDataException">The bytes are not a snapshot of a replica.</exception>
    /// <exception cref="EndOfStreamException">The snapshot ends too early.</exception>
    /// <exception cref="ReplicaStoppedException">The state machine lacks the version of the snapshot.</exception>
    public void Restore(Stream snapshot)
    {
        sessions.Clear();
        keys.Clear();
        apps.Clear();
        var state = ReplicaSnapshot.Read(snapshot, history, sessions, keys, apps);
        (AppliedSlot, rules, Ballot, TimeMs, commands, Index, _, _, _) = state;
        Use(state.Settings ?? Settings);
        UseVersion(state.Version);
        (succession, Roster) = (state.Succession, state.Roster);
        generations.RevokedThrough = state.RevokedThrough;
        TimeOrigin = (AppliedSlot, 0);
        configurations.Clear();
        configurations.AddRange(state.Configurations);
        digest.Restore(AppliedSlot, state.Digest, state.Marks);
        machine.SnapshotRules = SnapshotRules.Of(rules);
        machine.Restore(snapshot);
        machine.OnRestored(Index);
        RestoreChangedHash = state.StateHash is { } frozen && hashes.Compute() is { } restored && restored != frozen;
        Observer?.OnRestored(this);
    }

    private void Apply(Batch batch, Effects effects)
    {
        // A deposed leader's batch may be chosen after a later leader's batch. It does not move the log's time.
        var isLate = batch.Ballot < Ballot;
        if (!isLate)
            (Ballot, TimeMs) = (batch.Ballot, Math.Max(TimeMs, batch.TimeMs));
        TimeOrigin = isLate ? TimeOrigin : (AppliedSlot, batch.WallMs);
        var limits = rules.StateHasQuota ? batch.Limits : default;
        limitBytes = limits.StateBytes;
        var settings = Settings.Log;
        keys.MaxBytes = limits.KeyBytes > 0 ? limits.KeyBytes : settings.IdempotencyMaxBytes;
        keys.Capacity = limits.KeyCapacity > 0 ? limits.KeyCapacity : Math.Max(BatchLimits.MinKeys, keys.MaxBytes / KeyHashes.BytesPerKey);
        resultBytes = !rules.ResultsHaveByteLimits ? long.MaxValue : limits.ResultBytes > 0 ? limits.ResultBytes : settings.SessionResultsBytes;
        keys.Expire(TimeMs);
        while (sessions.Expire(TimeMs) is > 0 and var expired)
            EndSession(expired, batch.WallMs, effects);
        hasFailedOnTime = false;
        for (var calls = 0; calls < settings.DueMaxPerSlot && machine.DueMs <= TimeMs && !hasFailedOnTime; calls++)
        {
            var context = NextContext(batch.WallMs, session: 0, sequence: 0);
            hasFailedOnTime = Call(effects, context, (machine, context, output) => machine.OnTime(context, output)).Kind == ResultKind.Failed;
        }
        foreach (var encoded in batch.Commands.AsSpan())
        {
            commands++;
            var command = Command.Decode(encoded);
            // Releases without these rules cannot decode such a command.
            if (command is { Origin: not null } && !rules.AppsNumberWrites)
                continue;
            if (command is Command.KeepAllAlive && !rules.SessionsRenewTogether)
                continue;
            if (command is null || ApplyToReplica(command, batch.WallMs, effects))
                continue;
            var result = Apply(command, batch.WallMs, isLate, effects);
            digest.Mix((ulong)result.Kind);
            if (result.Kind != ResultKind.Failed || !rules.DigestOmitsErrorTexts)
                digest.Mix(result.Value.Bytes.Span);
            effects.Tell(new Completed(CommandId.Of(command), result) { Settings = Settings.Log });
        }
    }

    // Returns false if the command is a client's, and has a result.
    private bool ApplyToReplica(Command command, ulong wallMs, Effects effects)
    {
        switch (command)
        {
            case Command.UseRules m:
                Use(new EntryRules(m.Number));
                return true;
            // Releases without these rules ignore both commands.
            case Command.UseSettings m:
                if (rules.SettingsAreReplicated)
                    Use(m.Settings);
                return true;
            case Command.UseVersion m:
                if (rules.MachinesHaveVersions)
                    UseVersion(m.Number);
                return true;
            case Command.Skip m:
                if (rules.NumbersCanBeSkipped)
                    SkipTo(commands + m.Numbers, Index + m.Numbers, effects);
                return true;
            case Command.Succeed m:
                if (rules.ClustersHaveSuccessors && m.Succession.Floor > succession.Floor)
                    Succeed(m.Succession, wallMs, effects);
                return true;
            case Command.Report m:
                // A recovered log has the reports of the old members, but not their configurations.
                if (rules.GroupsHaveRoster && InForce is { } inForce)
                    Roster = Roster.After(m.Groups, inForce.Configuration);
                return true;
            case Command.Revoke m:
                // Versions without these rules ignore the command, so it must not change the digest before.
                if (rules.CommandsCanBeRevoked)
                {
                    generations.Revoke(m.Generation);
                    digest.Mix(generations.RevokedThrough);
                }
                effects.Tell(new Completed(CommandId.Of(m), new Result(ResultKind.Done, generations.Encoded)));
                return true;
            default:
                return false;
        }
    }

    // Never decreases, even if a deposed leader's entry is chosen late.
    private void Use(EntryRules next)
    {
        if (next.Number > LogRules.Newest)
        {
            throw new NotSupportedException(
                $"From slot {AppliedSlot} on the log uses rules {next.Number}, and this version supports rules up to {LogRules.Newest}. Install the version that the other nodes run.");
        }
        if (next.Number <= Rules)
            return;
        // Snapshots contain the marks, and the earlier ones follow an interval that the log does not name.
        if (!rules.SettingsAreReplicated && next.SettingsAreReplicated)
            digest.ForgetMarks();
        rules = keys.Rules = sessions.Rules = next;
        digest.Mix(Rules);
    }

    [MemberNotNull(nameof(Settings))]
    private void Use(ReplicatedSettings next)
    {
        Settings = next;
        sessions.Settings = keys.Settings = next.Log;
        digest.Interval = next.Log.DigestInterval;
        machine.Settings = next.Machine;
    }

    // Never decreases, and leaves out no step, because each one may migrate the state.
    private void UseVersion(int version)
    {
        if (version > machine.NewestVersion)
            throw new ReplicaStoppedException(StopReason.VersionUnknown, AppliedSlot, version);
        try
        {
            while (Version < version)
                machine.UseVersion(++Version);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new ReplicaStoppedException(StopReason.VersionFailed, AppliedSlot, Version, e);
        }
    }

    private void Succeed(Succession next, ulong wallMs, Effects effects)
    {
        SkipTo(Above(commands), Above(Index), effects);
        succession = next;
        // The clients of these sessions may rely on commands that were lost with the old cluster.
        while (sessions.Expire(ulong.MaxValue) is > 0 and var ended)
            EndSession(ended, wallMs, effects);
        Call(effects, NextContext(wallMs, session: 0, sequence: 0), (machine, context, output) => machine.OnSuccession(next.GraceMs, context, output));

        // Numbers that have followed the wall clock must go on following it. With a gap, they would overtake the floors of later clusters.
        ulong Above(ulong number) => !succession.IsNone && number < next.Floor ? next.Floor : Math.Max(next.Floor, number + Succession.Gap);
    }

    private void SkipTo(ulong command, ulong index, Effects effects)
    {
        (commands, Index) = (command, index);
        digest.Mix(Index);
        history.Reset(Index, []);
        effects.Tell(new NumbersSkipped(Index));
    }

    private Result Apply(Command command, ulong wallMs, bool isLate, Effects effects)
    {
        switch (command)
        {
            // The client may have opened and closed its session with another copy. This one would open a session that nobody uses.
            case Command.Open m when isLate && rules.SessionsHaveTimeouts && !sessions.HasOpened(m.Token):
                return new Result(ResultKind.TooLate, default);
            case Command.Open m:
                var writer = new CanonicalWriter();
                writer.Number(Open(m, wallMs, effects));
                return new Result(ResultKind.Done, new Value(writer.Written.ToArray()));
            case Command.KeepAlive m:
                return new Result(sessions.KeepAlive(m.Session, TimeMs) ? ResultKind.Done : ResultKind.SessionExpired, default);
            case Command.KeepAllAlive m:
                return new Result(ResultKind.Done, sessions.KeepAlive(m.Sessions, TimeMs).Encode());
            case Command.Close m:
                if (!sessions.Close(m.Session))
                    return new Result(ResultKind.SessionExpired, default);
                EndSession(m.Session, wallMs, effects);
                return default;
            case Command.Apply m:
                return exactlyOnce.Apply(m, PlaceOfCommand(wallMs, isLate), effects);
            case Command.Keyed m:
                return exactlyOnce.Apply(m, PlaceOfCommand(wallMs, isLate), effects);
            default:
                return default;
        }
    }

    private CommandPlace PlaceOfCommand(ulong wallMs, bool isLate) => new(AppliedSlot, TimeMs, wallMs, rules, isLate, resultBytes);

    Result ICommandRunner.Run(Value command, ulong session, ulong sequence, ulong wallMs, Effects effects) =>
        Call(command, NextContext(wallMs, session, sequence), effects);

    bool ICommandRunner.AsksForRetry(Value result) => machine.AsksForRetry(result);

    AttemptKind ICommandRunner.AttemptIn(Value command) => machine.AttemptIn(command);

    bool ICommandRunner.HasSucceeded(Value result) => machine.HasSucceeded(result);

    bool ICommandRunner.IsOverQuota(Value command)
    {
        try
        {
            return limitBytes > 0 && machine.SizeBytes + command.Bytes.Length > limitBytes && machine.MayGrow(command)
                && (rules.CommandsCanBeAttempts || machine.AttemptIn(command) == AttemptKind.None);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The state machine cannot read the command. Applying it reports why.
            return false;
        }
    }

    private ulong Open(Command.Open command, ulong wallMs, Effects effects)
    {
        var hasTimeout = command.TimeoutMs > 0 && rules.SessionsHaveTimeouts;
        var timeoutMs = hasTimeout ? Math.Min(command.TimeoutMs, Sessions.MaxTimeoutMs) : Settings.Log.SessionTimeoutMs;
        var session = sessions.Open(command.Token, commands, TimeMs, timeoutMs, isOfApp: hasTimeout);
        if (hasTimeout && session == commands)
        {
            Call(effects, NextContext(wallMs, session, sequence: 0), (machine, context, output) =>
                machine.OnSessionOpened(context.Session, timeoutMs, context, output));
        }
        return session;
    }

    private void EndSession(ulong session, ulong wallMs, Effects effects)
    {
        digest.Mix(session);
        Call(effects, NextContext(wallMs, session, sequence: 0), (machine, context, output) => machine.OnSessionClosed(context.Session, context, output));
    }

    private Context NextContext(ulong wallMs, ulong session, ulong sequence) =>
        new(AppliedSlot, ++Index, TimeMs, wallMs, session, sequence) { LimitBytes = limitBytes, Rules = rules };

    private Result Call(Value payload, in Context context, Effects effects)
    {
        output.Begin(context.Index, effects);
        try
        {
            machine.Apply(context, payload, output);
            return output.End();
        }
        catch (UndecodableCommandException e)
        {
            return Undecodable(e.InnerException!, effects);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return Failed(e);
        }
    }

    // The submitting member has decoded the command, so the code of this node differs. A failure here would be a success there.
    private Result Undecodable(Exception cause, Effects effects)
    {
        if (!rules.UndecodableCommandsStop)
            return Failed(cause);
        if (AppliedSlot > SkipsUndecodableThrough)
            throw new ReplicaStoppedException(StopReason.UndecodableCommand, AppliedSlot, Version, cause);
        effects.Tell(new CommandSkipped(AppliedSlot, cause));
        return Failed(cause);
    }

    private Result Call(Effects effects, Context context, Action<IStateMachine, Context, IOutput> call)
    {
        output.Begin(context.Index, effects);
        try
        {
            call(machine, context, output);
            return output.End();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            var result = Failed(e);
            if (!rules.DigestOmitsErrorTexts)
                digest.Mix(result.Value.Bytes.Span);
            else
                digest.Mix((ulong)result.Kind);
            return result;
        }
    }

    // OutOfMemoryException is not caught, because it is local to this node. Recording it as the command's result would make replicas
    // diverge.
    private Result Failed(Exception e)
    {
        failures.Enqueue((AppliedSlot, e));
        if (failures.Count > MaxFailures)
            failures.Dequeue();
        return Result.Failed(
            e.Message.Length > MaxErrorCharacters ? e.Message[..MaxErrorCharacters] : e.Message,
            rules.FailuresHaveTypes ? e.GetType().ToString() : null);
    }
}
