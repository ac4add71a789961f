// Only the type Stream is used. The host decides whether it is a file or memory.
#pragma warning disable RS0030
using System.Collections;
using System.Collections.Immutable;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.Registers;

/// <summary>
/// The state machine that stores registers by key. A register's version is the number of the change that wrote it, so a version is never
/// used again.
/// </summary>
internal sealed class RegisterMachine : IStateMachine
{
    // Freezing the set visits all tree nodes that were created since the last time, and the log must not wait long for that.
    private const int MaxUnfrozenChanges = 4096;

    // The memory of a register's objects, without its key and its value.
    private const int OverheadBytes = 256;

    private static readonly ImmutableSortedSet<Register> NoRegisters =
        ImmutableSortedSet.Create<Register>(Comparer<Register>.Create((left, right) => RegisterKey.ByBytes.Compare(left.Key, right.Key)));

    // The builder copies the tree nodes that a frozen view holds, and changes all others in place. The registers are treated in the same
    // way.
    private ImmutableSortedSet<Register>.Builder registers = NoRegisters.ToBuilder();

    // Finds a register by its key. There are several small dictionaries, because the log waits while a dictionary grows.
    private readonly Dictionary<string, Register>[] parts = [.. Enumerable.Range(0, 16).Select(_ => new Dictionary<string, Register>(StringComparer.Ordinal))];

    // The number of views that were created. A register that was created after the last view is in none of them.
    private ulong views;
    private int unfrozenChanges;

    // The registers with a time to live, the earliest first.
    private readonly SortedSet<Register> byDue = new(Comparer<Register>.Create((left, right) =>
        left.DueMs != right.DueMs ? left.DueMs.CompareTo(right.DueMs) : RegisterKey.ByBytes.Compare(left.Key, right.Key)));

    /// <summary>The last <see cref="Context.Index"/> that this machine has handled.</summary>
    public ulong Revision { get; private set; }

    public int Count => registers.Count;

    public long SizeBytes { get; private set; }

    public ulong DueMs => byDue.Min?.DueMs ?? ulong.MaxValue;

    public void Apply(in Context context, Value command, IOutput output)
    {
        Revision = context.Index;
        var decoded = RegisterCommand.Decode(command);
        var current = Find(decoded.Key);
        var version = current?.Version ?? 0;
        if (!decoded.Allows(version) || (current is null && decoded is RegisterCommand.Delete))
        {
            output.Result(new RegisterResult(Happened: false, Created: false, version).Encode());
            return;
        }
        var put = decoded as RegisterCommand.Put;
        var change = new RegisterChange(put?.Value, context.Index).Encode();
        if (put is null)
            Remove(current!);
        else
            // A copy, because the value of the command would keep the whole batch in memory.
            Put(current, put.Key, RegisterChange.Decode(change).Value!.Value, context.Index, DueAt(context.TimeMs, put.TtlMs));
        output.Result(new RegisterResult(Happened: true, Created: current is null, context.Index).Encode());
        output.Notify(decoded.Key, change);
    }

    public bool MayGrow(Value command) =>
        RegisterCommand.Decode(command) is RegisterCommand.Put put
        && Find(put.Key) is var current
        && put.Allows(current?.Version ?? 0)
        && (current is null || put.Value.Bytes.Length > current.Value.Bytes.Length);

    public void OnSuccession(ulong graceMs, in Context context, IOutput output) => Revision = context.Index;

    public void OnSessionOpened(ulong session, ulong timeoutMs, in Context context, IOutput output) => Revision = context.Index;

    public void OnSessionClosed(ulong session, in Context context, IOutput output) => Revision = context.Index;

    /// <summary>Deletes one expired register per call, so that each deletion has its own revision.</summary>
    public void OnTime(in Context context, IOutput output)
    {
        Revision = context.Index;
        if (byDue.Min is not { } due || due.DueMs > context.TimeMs)
            return;
        Remove(due);
        output.Notify(due.Key, new RegisterChange(null, context.Index).Encode());
    }

    public Value Query(Value question) => Answer(RegisterQuery.Decode(question)).Encode();

    /// <summary>Answers a query without copying the values. Any thread may read the answer later.</summary>
    /// <param name="timeMs">The log's time, from which the rows count their remaining time to live. Null: they report none.</param>
    public RegisterAnswer Answer(RegisterQuery query, ulong? timeMs = null) => query switch
    {
        RegisterQuery.Get get => new RegisterAnswer(Revision, Find(get.Key) is { } found ? ImmutableArray.Create(found.RowAt(timeMs)) : [], Next: null),
        RegisterQuery.Range range => AnswerRange(range, timeMs),
        _ => throw new ArgumentException("This is not a query for registers.", nameof(query)),
    };

    /// <summary>
    /// Returns the registers whose keys have the prefix, sorted. Later commands do not change the list, and any thread may read it.
    /// </summary>
    public IReadOnlyList<RegisterRow> All(string prefix)
    {
        var first = FirstAt(prefix, orAfter: false);
        var count = CountFrom(first, prefix);
        // A frozen view slows down the next write of each register, and keeps all old values in memory. So a short list is copied.
        if (count <= RegisterQuery.MaxLimit)
            return [.. Enumerable.Range(first, count).Select(index => registers[index].Row)];
        views++;
        return new FrozenRows(FreezeRegisters(), first, count);
    }

    public ISnapshotView Freeze()
    {
        views++;
        return new View(Revision, FreezeRegisters());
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
        Array.ForEach(parts, part => part.Clear());
        var header = new CanonicalReader(SnapshotFrames.Read(snapshot));
        Revision = header.Number();
        var left = header.Number();
        var builder = NoRegisters.ToBuilder();
        while (left > 0)
        {
            var reader = new CanonicalReader(SnapshotFrames.Read(snapshot));
            if (reader.Remaining == 0)
                throw new FormatException("a frame is empty");
            for (; reader.Remaining > 0; left--)
            {
                var register = new Register(RegisterFormat.Text(ref reader), views, new Value(reader.Bytes().ToArray()), reader.Number(), reader.Number());
                if (left == 0 || !builder.Add(register))
                    throw new FormatException("there are more registers than the header says, or a key is there twice");
                Part(register.Key).Add(register.Key, register);
                SizeBytes += SizeOf(register);
                if (register.DueMs != ulong.MaxValue)
                    byDue.Add(register);
            }
        }
        registers = builder;
        FreezeRegisters();
    }

    private static long SizeOf(Register register) => OverheadBytes + (sizeof(char) * register.Key.Length) + register.Value.Bytes.Length;

    private static ulong DueAt(ulong timeMs, ulong? ttlMs) =>
        ttlMs is { } ttl && ttl < ulong.MaxValue - timeMs ? timeMs + ttl : ulong.MaxValue;

    private Dictionary<string, Register> Part(string key) => parts[(uint)key.GetHashCode(StringComparison.Ordinal) % parts.Length];

    private Register? Find(string key) => Part(key).GetValueOrDefault(key);

    private void Put(Register? current, string key, Value value, ulong version, ulong dueMs)
    {
        if (current?.Views == views)
        {
            // The register keeps its place in the set, because that depends only on the key.
            if (current.DueMs != ulong.MaxValue)
                byDue.Remove(current);
            SizeBytes += value.Bytes.Length - current.Value.Bytes.Length;
            current.Become(value, version, dueMs);
        }
        else
        {
            if (current is not null)
                Remove(current);
            current = new Register(key, views, value, version, dueMs);
            registers.Add(current);
            Part(key).Add(key, current);
            SizeBytes += SizeOf(current);
            OnSetChanged();
        }
        if (dueMs != ulong.MaxValue)
            byDue.Add(current);
    }

    private void Remove(Register register)
    {
        registers.Remove(register);
        Part(register.Key).Remove(register.Key);
        SizeBytes -= SizeOf(register);
        OnSetChanged();
        if (register.DueMs != ulong.MaxValue)
            byDue.Remove(register);
    }

    private void OnSetChanged()
    {
        if (++unfrozenChanges >= MaxUnfrozenChanges)
            FreezeRegisters();
    }

    private ImmutableSortedSet<Register> FreezeRegisters()
    {
        unfrozenChanges = 0;
        return registers.ToImmutable();
    }

    private RegisterAnswer AnswerRange(RegisterQuery.Range range, ulong? timeMs)
    {
        var start = range.After is { } after && RegisterKey.ByBytes.Compare(after, range.Prefix) >= 0
            ? FirstAt(after, orAfter: true)
            : FirstAt(range.Prefix, orAfter: false);
        var rows = ImmutableArray.CreateBuilder<RegisterRow>();
        var bytes = 0L;
        for (var i = start; i < registers.Count && registers[i] is var register && HasPrefix(register, range.Prefix); i++)
        {
            bytes += register.Value.Bytes.Length;
            if (rows.Count == range.Limit || (rows.Count > 0 && bytes > RegisterQuery.MaxPageBytes))
                return new RegisterAnswer(Revision, rows.ToImmutable(), rows[^1].Key);
            rows.Add(register.RowAt(timeMs));
        }
        return new RegisterAnswer(Revision, rows.ToImmutable(), Next: null);
    }

    private int FirstAt(string key, bool orAfter)
    {
        var index = registers.IndexOf(Register.At(key));
        return index < 0 ? ~index : index + (orAfter ? 1 : 0);
    }

    private int CountFrom(int first, string prefix)
    {
        var (low, high) = (first, registers.Count);
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            (low, high) = HasPrefix(registers[middle], prefix) ? (middle + 1, high) : (low, middle);
        }
        return low - first;
    }

    private static bool HasPrefix(Register register, string prefix) => register.Key.StartsWith(prefix, StringComparison.Ordinal);

    /// <param name="views">The number of views that do not contain this register, because they are older.</param>
    private sealed class Register(string key, ulong views, Value value, ulong version, ulong dueMs)
    {
        public string Key => key;

        public ulong Views => views;

        public Value Value { get; private set; } = value;

        public ulong Version { get; private set; } = version;

        /// <summary>In the log's time. <see cref="ulong.MaxValue"/>: never.</summary>
        public ulong DueMs { get; private set; } = dueMs;

        public RegisterRow Row => new(Key, Version, Value);

        // A register that is overdue lives until the entry that deletes it, so its time to live is never 0.
        public RegisterRow RowAt(ulong? timeMs) =>
            timeMs is { } now && DueMs != ulong.MaxValue ? Row with { TtlMs = DueMs > now ? DueMs - now : 1 } : Row;

        /// <summary>Changes the register in place. It must not be in a view, nor in a set that is sorted by <see cref="DueMs"/>.</summary>
        public void Become(Value value, ulong version, ulong dueMs) => (Value, Version, DueMs) = (value, version, dueMs);

        public static Register At(string key) => new(key, 0, default, 0, 0);
    }

    private sealed class FrozenRows(ImmutableSortedSet<Register> registers, int first, int count) : IReadOnlyList<RegisterRow>
    {
        public int Count => count;

        public RegisterRow this[int index] => registers[first + index].Row;

        public IEnumerator<RegisterRow> GetEnumerator() => Enumerable.Range(0, count).Select(index => this[index]).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }

    private sealed class View(ulong revision, ImmutableSortedSet<Register> registers) : ISnapshotView
    {
        public void Write(Stream snapshot)
        {
            var writer = new CanonicalWriter();
            writer.Number(revision);
            writer.Number((ulong)registers.Count);
            SnapshotFrames.Write(snapshot, writer);
            foreach (var register in registers)
            {
                writer.Text(register.Key);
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
