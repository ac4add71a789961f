// Only the type Stream is used. The host decides whether it is a file or memory.
#pragma warning disable RS0030
using System.Collections.Immutable;
using System.Text;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.Registers;

/// <summary>
/// The state machine that stores registers by key. A register's version is the number of the change that wrote it, so a version is never
/// used again.
/// </summary>
internal sealed class RegisterMachine : IStateMachine
{
    // What the quota counts for a register besides its key and its value. Every release must count the same, or replicas would diverge.
    private const int OverheadBytes = 256;

    private readonly CanonicalWriter scratch = new(capacity: 0);

    // The registers with a time to live, the earliest first.
    private readonly SortedSet<StoredRegister> byDue = new(Comparer<StoredRegister>.Create((left, right) =>
        left.DueMs.CompareTo(right.DueMs) is not 0 and var order ? order : left.Key.SequenceCompareTo(right.Key)));

    private RegisterTable registers = new();

    /// <summary>The last <see cref="Context.Index"/> that this machine has handled.</summary>
    public ulong Revision { get; private set; }

    public int Count => registers.Count;

    public long SizeBytes { get; private set; }

    public ulong DueMs => byDue.Count > 0 ? byDue.Min.DueMs : ulong.MaxValue;

    public void Apply(in Context context, Value command, IOutput output)
    {
        Revision = context.Index;
        var decoded = RegisterCommand.Decode(command);
        var key = Encoding.UTF8.GetBytes(decoded.Key);
        var place = registers.Locate(key);
        var current = place.Found;
        var version = current?.Version ?? 0;
        if (!decoded.Allows(version) || (current is null && decoded is RegisterCommand.Delete))
        {
            output.Result(new RegisterResult(Happened: false, Created: false, version).Encode());
            return;
        }
        var change = decoded is RegisterCommand.Put put
            ? Put(place, new StoredRegister(key, put.Value.Bytes.Span, context.Index, DueAt(context.TimeMs, put.TtlMs), scratch))
            : Remove(place);
        output.Result(new RegisterResult(Happened: true, Created: current is null, context.Index).Encode());
        output.Notify(decoded.Key, change);
    }

    public bool MayGrow(Value command) =>
        RegisterCommand.Decode(command) is RegisterCommand.Put put
        && Find(put.Key) is var current
        && put.Allows(current?.Version ?? 0)
        && (current is not { } old || put.Value.Bytes.Length > old.Value.Bytes.Length);

    public void OnSuccession(ulong graceMs, in Context context, IOutput output) => Revision = context.Index;

    public void OnSessionOpened(ulong session, ulong timeoutMs, in Context context, IOutput output) => Revision = context.Index;

    public void OnSessionClosed(ulong session, in Context context, IOutput output) => Revision = context.Index;

    /// <summary>Deletes one expired register per call, so that each deletion has its own revision.</summary>
    public void OnTime(in Context context, IOutput output)
    {
        Revision = context.Index;
        if (byDue.Count == 0 || DueMs > context.TimeMs)
            return;
        var key = byDue.Min.Key;
        output.Notify(Encoding.UTF8.GetString(key), Remove(registers.Locate(key)));
    }

    public Value Query(Value question) => Answer(RegisterQuery.Decode(question)).Encode();

    /// <summary>Answers a query without copying the values. Any thread may read the answer later.</summary>
    /// <param name="timeMs">The log's time, from which the rows count their remaining time to live. Null: they report none.</param>
    public RegisterAnswer Answer(RegisterQuery query, ulong? timeMs = null) => query switch
    {
        RegisterQuery.Get get => new RegisterAnswer(Revision, Find(get.Key) is { } found ? ImmutableArray.Create(found.ToRow(timeMs, get.Key)) : [], Next: null),
        RegisterQuery.Range range => AnswerRange(range, timeMs),
        _ => throw new ArgumentException("This is not a query for registers.", nameof(query)),
    };

    /// <summary>
    /// Returns the registers whose keys have the prefix, sorted. Later commands do not change the list, and any thread may read it.
    /// </summary>
    public IReadOnlyList<RegisterRow> All(string prefix)
    {
        var range = registers.Range(prefix);
        // A frozen view slows down the next write of each page, and keeps all old values in memory. So a short list is copied.
        if (!range.Stored.Skip(RegisterQuery.MaxLimit).Any())
            return [.. range];
        registers.Freeze();
        return range;
    }

    public ISnapshotView Freeze()
    {
        registers.Freeze();
        return new View(Revision, registers.Range(prefix: ""));
    }

    public void Restore(Stream snapshot)
    {
        try
        {
            Read(snapshot);
        }
        catch (FormatException e)
        {
            throw new InvalidDataException($"The snapshot does not contain valid registers: {e.Message}.", e);
        }
    }

    private void Read(Stream snapshot)
    {
        byDue.Clear();
        SizeBytes = 0;
        registers = new RegisterTable();
        var header = new CanonicalReader(SnapshotFrames.Read(snapshot));
        Revision = header.Number();
        var left = header.Number();
        while (left > 0)
        {
            var reader = new CanonicalReader(SnapshotFrames.Read(snapshot));
            if (reader.Remaining == 0)
                throw new FormatException("a frame is empty");
            for (; reader.Remaining > 0; left--)
            {
                var register = new StoredRegister(RegisterFormat.Utf8Text(ref reader), reader.Bytes(), reader.Number(), reader.Number(), scratch);
                var place = registers.Locate(register.Key);
                if (left == 0 || place.Found is not null)
                    throw new FormatException("there are more registers than the header says, or a key is there twice");
                Put(place, register);
            }
        }
    }

    private static long SizeOf(StoredRegister register) =>
        OverheadBytes + (sizeof(char) * Encoding.UTF8.GetCharCount(register.Key)) + register.Value.Bytes.Length;

    private static ulong DueAt(ulong timeMs, ulong? ttlMs) =>
        ttlMs is { } ttl && ttl < ulong.MaxValue - timeMs ? timeMs + ttl : ulong.MaxValue;

    private StoredRegister? Find(string key) => registers.Locate(Encoding.UTF8.GetBytes(key)).Found;

    /// <summary>Returns the notification.</summary>
    private Value Put(RegisterTable.Place place, StoredRegister register)
    {
        Release(place);
        registers.Set(place, register);
        SizeBytes += SizeOf(register);
        if (register.DueMs != ulong.MaxValue)
            byDue.Add(register);
        return register.Change;
    }

    /// <summary>Returns the notification.</summary>
    private Value Remove(RegisterTable.Place place)
    {
        Release(place);
        registers.Remove(place);
        return new RegisterChange(null, Revision).Encode();
    }

    // The register at this place no longer counts for the quota, and no longer expires.
    private void Release(RegisterTable.Place place)
    {
        if (place.Found is not { } old)
            return;
        SizeBytes -= SizeOf(old);
        if (old.DueMs != ulong.MaxValue)
            byDue.Remove(old);
    }

    private RegisterAnswer AnswerRange(RegisterQuery.Range range, ulong? timeMs)
    {
        var rows = ImmutableArray.CreateBuilder<RegisterRow>();
        var bytes = 0L;
        foreach (var register in registers.Range(range.Prefix, range.After).Stored)
        {
            bytes += register.Value.Bytes.Length;
            if (rows.Count == range.Limit || (rows.Count > 0 && bytes > RegisterQuery.MaxPageBytes))
                return new RegisterAnswer(Revision, rows.ToImmutable(), rows[^1].Key);
            rows.Add(register.ToRow(timeMs));
        }
        return new RegisterAnswer(Revision, rows.ToImmutable(), Next: null);
    }

    private sealed class View(ulong revision, RegisterRange registers) : ISnapshotView
    {
        public void Write(Stream snapshot)
        {
            var writer = new CanonicalWriter();
            writer.Number(revision);
            writer.Number((ulong)registers.Count);
            SnapshotFrames.Write(snapshot, writer);
            foreach (var register in registers.Stored)
            {
                writer.Bytes(register.Key);
                writer.Bytes(register.Value.Bytes.Span);
                writer.Number(register.Version);
                writer.Number(register.DueMs);
                if (writer.Written.Length > SnapshotFrames.FrameBytes)
                    SnapshotFrames.Write(snapshot, writer);
            }
            if (writer.Written.Length > 0)
                SnapshotFrames.Write(snapshot, writer);
        }
    }
}
