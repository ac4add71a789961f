using System.Collections.Concurrent;
using System.Text.Json;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;

namespace Paxos.Actors.StateMachines;

/// <summary>Keeps the shapes of this node's state machines in the data directory, and refuses a release that has lost a part.</summary>
/// <remarks>
/// Invariant: each release that starts on this node has all names, numbers and types that are recorded for the version in force, except in
/// command types that it has never applied. The file is no part of the replicated data, so the node also runs without it.
/// </remarks>
internal sealed class RecordedShapes : IShapeRecords
{
    private const int MaxNamedLosses = 10;

    private readonly Lock gate = new();
    private readonly ConcurrentDictionary<string, ShapeRecord> records = new();
    private readonly ConcurrentDictionary<string, ShapeRecord> release = new();
    private readonly ILoggingAdapter logger;
    private readonly string directory;
    private readonly string path;
    private byte[] written = [];
    private bool hasFailed;

    // Read without the lock, so that a slow write of the file delays no heartbeat.
    private volatile byte[] content = [];

    /// <summary>Checks the release, and writes nothing. So call this before the data directory is opened.</summary>
    /// <exception cref="PaxosConfigurationException">The release would read stored commands or snapshots differently.</exception>
    public RecordedShapes(PaxosSettings settings, IReadOnlyList<MachineSetup> machines, ILoggingAdapter logger)
    {
        this.logger = logger;
        directory = Path.GetFullPath(settings.DataDirectory);
        path = Path.Combine(directory, ShapesFile.Name);
        if (settings.IsSingleNode || machines.Count == 0)
            return;
        if (File.Exists(Path.Combine(directory, DataDirectory.IdentityName)))
            Read();
        foreach (var machine in machines)
        {
            var recorded = records.GetValueOrDefault(machine.Name);
            var own = machine.Shapes();
            if (Misreading(machine.Name, own, recorded) is { } misreading)
            {
                throw new PaxosConfigurationException(
                    $"{misreading} Nothing was changed, so the last release still starts. Declare each of them as before. "
                    + "[JsonPropertyName] keeps the stored name of a property, and an enum member can keep its number with '= N'. "
                    + $"If no log entry, snapshot or running release uses them, delete the file {path} instead. "
                    + "See docs/guide/changes.md.");
            }
            if (recorded is not null || own is not { Commands: null, State: null })
                Begin(machine.Name, own, recorded);
        }
    }

    public Value Content => new(content);

    /// <summary>Returns null if the machine is not checked. Any thread may call it.</summary>
    public (ShapeRecord Release, ShapeRecord Recorded)? Of(string machine) =>
        release.TryGetValue(machine, out var own) ? (own, records[machine]) : null;

    /// <summary>Call this when a replica has reached a version, before commands of that version are admitted.</summary>
    public void OnVersion(string machine, int version) => Change(machine, (own, recorded) => recorded.AfterVersion(version, own));

    /// <summary>Call this before a replica applies a command of a type, with its names in the release and in the record.</summary>
    public void OnLogged(string machine, string name, string? recordedName) => Change(machine, (own, recorded) =>
    {
        release[machine] = own.AfterLogging(name);
        return recorded.AfterLogging(recordedName);
    });

    /// <summary>Records the additions of this release. It changes nothing unless the file has them.</summary>
    public void Promise(string machine) =>
        Change(machine, (own, recorded) => own.Version < recorded.Version ? recorded : recorded.AfterPromise(own), needsFile: true);

    /// <summary>Call this when all members have promised the additions of this release.</summary>
    public void Agree(string machine) => Change(machine, (_, recorded) => recorded with { Agreed = null });

    public string? ConflictWith(Value offer) => (
        from each in ShapeRecord.Decode(offer.Bytes.Span)
        where release.ContainsKey(each.Key)
        let misreading = Misreading(each.Key, release[each.Key], each.Value)
        where misreading is not null
        select $"{misreading} So this node does not join. Start it with the release of the other members. See docs/guide/changes.md.")
        .FirstOrDefault();

    public void Adopt(IEnumerable<Value> offers)
    {
        lock (gate)
        {
            var offered = offers.SelectMany(offer => ShapeRecord.Decode(offer.Bytes.Span));
            foreach (var machine in offered.GroupBy(each => each.Key, each => each.Value))
            {
                // A member that lags may not have reached the version in force.
                var record = machine.OrderBy(each => each.Version).Last();
                if (release.TryGetValue(machine.Key, out var own))
                    Begin(machine.Key, own, record);
                else
                    records[machine.Key] = record;
            }
        }
    }

    public bool Save()
    {
        if (records.IsEmpty)
            return true;
        lock (gate)
        {
            var json = content = ShapeRecord.Encode(records.ToArray());
            try
            {
                // The file may be gone since the start, because a node that rejoins its cluster moves its old data away.
                if (!json.AsSpan().SequenceEqual(written) || !File.Exists(path))
                    ShapesFile.Write(directory, json);
                (written, hasFailed) = (json, false);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                if (hasFailed)
                    return false;
                hasFailed = true;
                logger.Warning(
                    "The file {0} cannot be written: {1} The node goes on, but may not notice if the next release changes the commands or "
                    + "enums of a state machine. Check the disk, and restart the node with this release.", path, e.Message);
            }
            return !hasFailed;
        }
    }

    private static string? Misreading(string machine, ShapeRecord own, ShapeRecord? recorded) => recorded?.LossesIn(own) is [_, ..] losses
        ? $"This release would misread the commands or snapshots of version {recorded.Version} of the state machine '{machine}': "
            + $"{string.Join(", and ", losses.Take(MaxNamedLosses))}."
        : null;

    private void Begin(string machine, ShapeRecord own, ShapeRecord? recorded)
    {
        own = own.Following(recorded);
        // Clients are deployed last, so they still write the computed properties that this release has removed.
        ShapeComparison.KeepHistory(recorded?.Commands, own.Commands);
        (release[machine], records[machine]) = (own, recorded?.AfterStart(own) ?? own);
    }

    private void Change(string machine, Func<ShapeRecord, ShapeRecord, ShapeRecord> change, bool needsFile = false)
    {
        lock (gate)
        {
            if (Of(machine) is not var (own, recorded))
                return;
            records[machine] = change(own, recorded);
            if (!Save() && needsFile)
                records[machine] = recorded;
        }
    }

    private void Read()
    {
        try
        {
            var json = ShapesFile.Read(directory);
            foreach (var (machine, record) in ShapeRecord.Decode(json))
                records[machine] = record;
            written = json;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            logger.Warning(
                "The file {0} cannot be read: {1} The node records the commands and enums of this release, without comparing them with "
                + "those of the last one.", path, e.Message);
        }
    }
}
