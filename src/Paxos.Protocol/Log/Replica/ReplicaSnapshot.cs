using Paxos.Protocol.Membership;

// Only the type Stream is used. The host decides whether it is a file or memory.
#pragma warning disable RS0030

namespace Paxos.Protocol.Log;

internal sealed record ReplicaState(
    ulong AppliedSlot,
    EntryRules Rules,
    Ballot Ballot,
    ulong TimeMs,
    ulong Commands,
    ulong Index,
    InForce[] Configurations,
    ulong Digest,
    (ulong Slot, ulong Digest)[] Marks)
{
    public Succession Succession { get; init; }

    public ForgottenKey Forgotten { get; init; }

    public GroupRoster Roster { get; init; } = GroupRoster.Empty;

    public ulong RevokedThrough { get; init; }

    /// <summary>Null in a snapshot from before <see cref="EntryRules.SettingsAreReplicated"/>.</summary>
    public ReplicatedSettings? Settings { get; init; }

    /// <summary>The version of the state machine that is in force, whatever newer ones the writer of the snapshot has.</summary>
    public int Version { get; init; }

    public AppliedBefore ForgottenWrites { get; init; }

    /// <inheritdoc cref="IStateMachine.StateHash"/>
    public ulong? StateHash { get; init; }
}

/// <summary>The complete state of a replica at one moment. Equal replicas write equal bytes, except for the history.</summary>
internal sealed class ReplicaSnapshot(
    ReplicaState state, FrozenHistory? history, SessionState[] sessions, KeptResult[] keys, ISnapshotView keyHashes, AppState[] apps,
    ISnapshotView machine)
    : ISnapshotView
{
    private const ulong Format = 3;

    // Written only if the log uses rules, so that a replay writes the same bytes as the release that wrote the entries.
    private const ulong FormatWithRules = 4;

    // Like the format before it, but the history follows the first frame.
    private const ulong FormatWithHistory = 5;

    public void Write(Stream snapshot)
    {
        var writer = new CanonicalWriter();
        Write(snapshot, writer, state, new Parts((ulong)sessions.Length, (ulong)keys.Length, HasHistory: history is not null));
        history?.Write(snapshot);
        foreach (var session in sessions)
        {
            Write(writer, session, state.Rules);
            SnapshotFrames.Write(snapshot, writer);
        }
        foreach (var kept in keys)
        {
            writer.Text(kept.Key);
            writer.Incarnation(new Incarnation(kept.Payload));
            writer.Number(kept.TimeMs);
            Write(writer, kept.Result);
            if (state.Rules.ResultsHaveByteLimits)
                writer.Number(kept.Slot);
            if (kept.IsTransient)
                writer.Flag(true);
            SnapshotFrames.Write(snapshot, writer);
        }
        if (state.Rules.KeysOutliveResults)
            keyHashes.Write(snapshot);
        if (state.Rules.AppsNumberWrites)
            Write(snapshot, writer, apps);
        machine.Write(snapshot);
    }

    /// <summary>Reads everything except the state machine, which comes next in the stream.</summary>
    public static ReplicaState Read(Stream snapshot, WatchHistory history, Sessions sessions, IdempotencyKeys keys, AppWrites apps)
    {
        try
        {
            var (state, (sessionCount, keyCount, hasHistory)) = ReadHead(snapshot);
            if (hasHistory)
                FrozenHistory.Read(snapshot, state.Index, history);
            else
                history.Reset(state.Index, []);
            (sessions.Rules, keys.Rules, keys.Forgotten) = (state.Rules, state.Rules, state.Forgotten);
            for (; sessionCount > 0; sessionCount--)
                sessions.Restore(ReadSession(SnapshotFrames.Read(snapshot), state.Rules));
            for (; keyCount > 0; keyCount--)
                keys.Restore(ReadKey(SnapshotFrames.Read(snapshot), state.Rules));
            if (state.Rules.KeysOutliveResults)
                keys.Hashes.Restore(snapshot);
            apps.Forgotten = state.ForgottenWrites;
            var appCount = !state.Rules.AppsNumberWrites ? 0 : new CanonicalReader(SnapshotFrames.Read(snapshot)).Number();
            for (; appCount > 0; appCount--)
                apps.Restore(ReadApp(SnapshotFrames.Read(snapshot)));
            return state;
        }
        catch (Exception e) when (e is FormatException or ArgumentException)
        {
            throw NoReplica(e);
        }
    }

    /// <summary>
    /// Copies a snapshot for the first node of a new cluster, which lacks the members, the ballots and the history of the old one.
    /// </summary>
    /// <param name="at">
    /// Stands for the ballots of the old cluster. It must be lower than those of the new one. Null: the new cluster continues with higher
    /// ballots.
    /// </param>
    public static void CopyForNewCluster(Stream snapshot, Stream copy, Ballot? at)
    {
        try
        {
            var (state, parts) = ReadHead(snapshot);
            if (parts.HasHistory)
                FrozenHistory.Read(snapshot, state.Index, new WatchHistory(limits: default));
            var renewed = state with { Ballot = at ?? state.Ballot, Configurations = [], Roster = GroupRoster.Empty };
            Write(copy, new CanonicalWriter(), renewed, parts with { HasHistory = false });
        }
        catch (Exception e) when (e is FormatException or ArgumentException)
        {
            throw NoReplica(e);
        }
        snapshot.CopyTo(copy);
    }

    /// <summary>Reads everything except the history, the sessions, the idempotency keys and the state machine.</summary>
    /// <exception cref="InvalidDataException">The bytes are not a snapshot of a replica, or of a newer version.</exception>
    public static ReplicaState ReadState(Stream snapshot)
    {
        try
        {
            return ReadHead(snapshot).State;
        }
        catch (Exception e) when (e is FormatException or ArgumentException)
        {
            throw NoReplica(e);
        }
    }

    private static void Write(Stream snapshot, CanonicalWriter writer, ReplicaState state, Parts parts)
    {
        writer.Number(state.Rules.Number == 0 ? Format : parts.HasHistory ? FormatWithHistory : FormatWithRules);
        if (state.Rules.Number > 0)
            writer.Number(state.Rules.Number);
        writer.Number(state.AppliedSlot);
        writer.Ballot(state.Ballot);
        writer.Number(state.TimeMs);
        writer.Number(state.Commands);
        writer.Number(state.Index);
        writer.Number((ulong)state.Configurations.Length);
        foreach (var (configuration, slot) in state.Configurations)
        {
            writer.Bytes(configuration.Encode().Bytes.Span);
            writer.Number(slot);
        }
        writer.Number(state.Digest);
        writer.Number((ulong)state.Marks.Length);
        foreach (var (slot, digest) in state.Marks)
        {
            writer.Number(slot);
            writer.Number(digest);
        }
        writer.Number(parts.Sessions);
        writer.Number(parts.Keys);
        if (state.Rules.ClustersHaveSuccessors)
        {
            state.Succession.Write(writer);
            writer.Number(state.Forgotten.Slot);
            writer.Number(state.Forgotten.TimeMs);
            state.Roster.Write(writer);
        }
        if (state.Rules.CommandsCanBeRevoked)
            writer.Number(state.RevokedThrough);
        if (state.Rules.SettingsAreReplicated)
            state.Settings!.Write(writer);
        if (state.Rules.MachinesHaveVersions)
            writer.Number((ulong)state.Version);
        if (state.Rules.AppsNumberWrites)
            Write(writer, state.ForgottenWrites);
        // Last in the frame, because earlier versions ignore trailing bytes.
        if (state.StateHash is { } hash)
            writer.Number(hash);
        SnapshotFrames.Write(snapshot, writer);
    }

    private static (ReplicaState State, Parts Parts) ReadHead(Stream snapshot)
    {
        var reader = new CanonicalReader(SnapshotFrames.Read(snapshot));
        var format = reader.Number();
        if (format is < Format or > FormatWithHistory)
            throw new InvalidDataException($"The snapshot has format {format}, but this version reads {Format} to {FormatWithHistory}.");
        var rules = new EntryRules(format == Format ? 0 : reader.Number());
        if (rules.Number > LogRules.Newest)
        {
            throw new InvalidDataException(
                $"The snapshot uses log rules {rules.Number}, and this version supports rules up to {LogRules.Newest}.");
        }
        var (slot, ballot) = (reader.Number(), reader.Ballot());
        var (time, commands, index) = (reader.Number(), reader.Number(), reader.Number());
        var configurations = new InForce[reader.Count(leastBytes: 2)];
        for (var i = 0; i < configurations.Length; i++)
            configurations[i] = new InForce(Configuration.Decode(new Value(reader.Bytes().ToArray())), reader.Number());
        var digest = reader.Number();
        var marks = new (ulong, ulong)[reader.Count(leastBytes: 2)];
        for (var i = 0; i < marks.Length; i++)
            marks[i] = (reader.Number(), reader.Number());
        var state = new ReplicaState(slot, rules, ballot, time, commands, index, configurations, digest, marks);
        var parts = new Parts(reader.Number(), reader.Number(), HasHistory: format == FormatWithHistory);
        if (rules.ClustersHaveSuccessors)
        {
            state = state with
            {
                Succession = Succession.Read(ref reader),
                Forgotten = new ForgottenKey(reader.Number(), reader.Number()),
                Roster = GroupRoster.Read(ref reader),
            };
        }
        if (rules.CommandsCanBeRevoked)
            state = state with { RevokedThrough = reader.Number() };
        if (rules.SettingsAreReplicated)
            state = state with { Settings = ReplicatedSettings.Read(ref reader) };
        if (rules.MachinesHaveVersions)
            state = state with { Version = (int)Math.Min(reader.Number(), int.MaxValue) };
        if (rules.AppsNumberWrites)
            state = state with { ForgottenWrites = ReadTimes(ref reader) };
        if (reader.Remaining > 0)
            state = state with { StateHash = reader.Number() };
        return (state, parts);
    }

    private static InvalidDataException NoReplica(Exception e) => new("The snapshot does not contain the state of a replica.", e);

    private static void Write(CanonicalWriter writer, SessionState session, EntryRules rules)
    {
        writer.Number(session.Number);
        writer.Incarnation(new Incarnation(session.Token));
        writer.Number(session.DeadlineMs);
        writer.Number(session.AcknowledgedThrough);
        Write(writer, session.Results);
        if (rules.SessionsHaveTimeouts)
            writer.Number(session.TimeoutMs);
        // Last in the frame, because earlier versions ignore trailing bytes.
        if (session.IsMarkedAsApp)
            writer.Flag(true);
    }

    private static SessionState ReadSession(byte[] frame, EntryRules rules)
    {
        var reader = new CanonicalReader(frame);
        var (number, token, deadline, acknowledged) = (reader.Number(), reader.Incarnation().Number, reader.Number(), reader.Number());
        var results = ReadResults(ref reader);
        return new SessionState(number, token, deadline, acknowledged, results, !rules.SessionsHaveTimeouts ? 0 : reader.Number())
        {
            IsMarkedAsApp = reader.Remaining > 0 && reader.Flag(),
        };
    }

    private static KeptResult ReadKey(byte[] frame, EntryRules rules)
    {
        var reader = new CanonicalReader(frame);
        var (key, payload, timeMs, result) = (reader.Text(), reader.Incarnation().Number, reader.Number(), ReadResult(ref reader));
        return new KeptResult(key, payload, timeMs, result, !rules.ResultsHaveByteLimits ? 0 : reader.Number())
        {
            IsTransient = rules.KeysOutliveResults && reader.Remaining > 0 && reader.Flag(),
        };
    }

    private static void Write(Stream snapshot, CanonicalWriter writer, AppState[] apps)
    {
        writer.Number((ulong)apps.Length);
        SnapshotFrames.Write(snapshot, writer);
        foreach (var app in apps)
        {
            writer.Incarnation(new Incarnation(app.App));
            writer.Number(app.EndedThrough);
            Write(writer, app.Forgotten);
            Write(writer, app.Applied);
            Write(writer, app.Results);
            SnapshotFrames.Write(snapshot, writer);
        }
    }

    private static AppState ReadApp(byte[] frame)
    {
        var reader = new CanonicalReader(frame);
        return new(reader.Incarnation().Number, reader.Number(), ReadTimes(ref reader), ReadTimes(ref reader), ReadResults(ref reader));
    }

    private static void Write(CanonicalWriter writer, AppliedBefore times)
    {
        writer.Number(times.AnyMs);
        writer.Number(times.RepeatMs);
    }

    private static AppliedBefore ReadTimes(ref CanonicalReader reader) => new(reader.Number(), reader.Number());

    private static void Write(CanonicalWriter writer, (ulong Number, Result Result)[] results)
    {
        writer.Number((ulong)results.Length);
        foreach (var (number, result) in results)
        {
            writer.Number(number);
            Write(writer, result);
        }
    }

    private static (ulong, Result)[] ReadResults(ref CanonicalReader reader)
    {
        var results = new (ulong, Result)[reader.Count(leastBytes: 3)];
        for (var i = 0; i < results.Length; i++)
            results[i] = (reader.Number(), ReadResult(ref reader));
        return results;
    }

    private static void Write(CanonicalWriter writer, Result result)
    {
        writer.Number((ulong)result.Kind);
        writer.Bytes(result.Value.Bytes.Span);
    }

    private static Result ReadResult(ref CanonicalReader reader)
    {
        var kind = (ResultKind)reader.Number();
        return new Result(kind, new Value(reader.Bytes().ToArray()));
    }

    /// <summary>What follows the first frame.</summary>
    private readonly record struct Parts(ulong Sessions, ulong Keys, bool HasHistory);
}
