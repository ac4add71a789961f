using Paxos.Actors.Registers;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>Decides which writes reach the configuration, and holds the others back. One thread uses it at a time.</summary>
/// <remarks>Invariant: each write in <see cref="Accepted"/> has parsed and bound, and so has the rest of its transaction.</remarks>
internal sealed class Admission(long budgetBytes, OptionsCatalog options, ConfigurationProblems problems)
{
    private const int MaxNamedKeys = 5;

    private readonly HashSet<RegisterId> accepted = [];

    // The transaction with the newest write of each register, if that write is not accepted.
    private readonly Dictionary<RegisterId, Transaction> waiting = [];
    private readonly HashSet<Transaction> held = [];
    private readonly HashSet<RegisterId> unknown = [];
    private readonly HashSet<RegisterConfiguration> loaded = [];
    private long usedBytes;
    private long transactions;

    public ConfigurationRevision Accepted { get; private set; } = ConfigurationRevision.Empty;

    /// <summary>The registers that have been held back since the first load. They have no last good value.</summary>
    public IReadOnlyCollection<RegisterId> Unknown => unknown;

    public bool HasLoaded(RegisterConfiguration source) => loaded.Contains(source);

    /// <summary>Returns the registers whose settings have changed.</summary>
    public HashSet<RegisterId> Apply(RegisterConfiguration source, RegisterBatch batch)
    {
        var events = batch.Events.Where(change => source.Has(change.Key)).ToList();
        var fresh = batch.IsReset ? OfReset(source, events) : [events.Select(change => (change.Key, change.Value))];
        List<RegisterId> written = [.. fresh.SelectMany(writes => Begin(source, writes))];
        if (batch.IsReset && loaded.Add(source))
            unknown.UnionWith(written);
        HashSet<RegisterId> changed = [];
        for (var hasFreed = false; written.Count > 0;)
        {
            var (touched, usedBefore) = (new PathSet(written.Select(id => id.Path)), usedBytes);
            written = [];
            Admit([.. held.Where(each => each.MayHaveChanged(touched, hasFreed)).OrderBy(each => each.Number)], written, changed);
            hasFreed = usedBytes < usedBefore;
        }
        return changed;
    }

    // The registers of one transaction have the same version.
    private List<IEnumerable<(string Key, ReadOnlyMemory<byte>? Value)>> OfReset(RegisterConfiguration source, List<RegisterEvent> events)
    {
        var existing = events.Select(change => change.Key).ToHashSet(StringComparer.Ordinal);
        var gone = accepted.Union(waiting.Keys).Where(id => id.Source == source && !existing.Contains(id.Key)).ToList();
        return
        [
            gone.Select(id => (id.Key, default(ReadOnlyMemory<byte>?))),
            .. events.OrderBy(change => change.Version).GroupBy(change => change.Version, change => (change.Key, change.Value)),
        ];
    }

    private RegisterId[] Begin(RegisterConfiguration source, IEnumerable<(string Key, ReadOnlyMemory<byte>? Value)> writes)
    {
        var values = writes.ToDictionary(write => new RegisterId(source, write.Key), write => write.Value);
        var transaction = new Transaction(++transactions, values);
        foreach (var id in transaction.Registers)
        {
            if (waiting.TryGetValue(id, out var earlier))
            {
                earlier.Writes.Remove(id);
                Report(earlier, fault: null);
                if (earlier.Writes.Count == 0)
                    held.Remove(earlier);
            }
            waiting[id] = transaction;
            held.Add(transaction);
        }
        return transaction.Registers;
    }

    // The transactions are tried together first, because one register may bind only with another.
    private void Admit(List<Transaction> due, List<RegisterId> written, HashSet<RegisterId> changed)
    {
        // A transaction would be seen in part if it went before the write that has replaced one of its own.
        HashSet<Transaction> ready = [];
        foreach (var transaction in Enumerable.Reverse(due))
        {
            if (transaction.Registers.All(id => !waiting.TryGetValue(id, out var last) || last == transaction || ready.Contains(last)))
                ready.Add(transaction);
        }
        due = due.FindAll(ready.Contains);
        if (due.Count == 0 || TryAccept(due, written, changed) is not [var first, ..] faults)
            return;
        if (due is [var only])
        {
            Report(only, first);
            return;
        }
        foreach (var fault in faults)
        {
            if (fault is { Kind: FaultKind.Value, Register: { } id } && waiting.TryGetValue(id, out var culprit) && ready.Remove(culprit))
                Report(culprit, fault);
        }
        due = due.FindAll(ready.Contains);
        Admit(due[..(due.Count / 2)], written, changed);
        Admit(due[(due.Count / 2)..], written, changed);
    }

    private List<ConfigurationFault> TryAccept(List<Transaction> due, List<RegisterId> written, HashSet<RegisterId> changed)
    {
        var writes = due.SelectMany(transaction => transaction.Writes).ToList();
        var (next, bytes) = (Accepted, usedBytes - writes.Sum(write => Accepted.RegisterOf(write.Key)?.Bytes ?? 0));
        List<RegisterId> different = [];
        foreach (var (id, value) in writes)
        {
            ConfiguredRegister? register;
            try
            {
                register = value is { } text ? Decode(id, text, budgetBytes - bytes) : null;
            }
            catch (Exception e) when (e is FormatException or InvalidDataException)
            {
                return [new(e.Message, id, e is FormatException ? FaultKind.Value : FaultKind.Budget)];
            }
            bytes += register?.Bytes ?? 0;
            var old = Accepted.RegisterOf(id);
            if (register?.Setting.IsSameAs(old?.Setting) ?? (old is null))
                continue;
            next = next.With(id, register);
            different.Add(id);
        }
        if (options.Check(Accepted, next, new PathSet(different.Select(id => id.Path))) is [_, ..] faults)
            return faults;
        (Accepted, usedBytes) = (next, bytes);
        changed.UnionWith(different);
        foreach (var (id, value) in writes)
        {
            _ = value is null ? accepted.Remove(id) : accepted.Add(id);
            waiting.Remove(id);
            unknown.Remove(id);
            written.Add(id);
        }
        held.ExceptWith(due);
        due.ForEach(transaction => Report(transaction, fault: null));
        return [];
    }

    private static ConfiguredRegister Decode(RegisterId id, ReadOnlyMemory<byte> value, long roomBytes)
    {
        var (codec, path) = (new ConfigurationCodec(roomBytes), id.Path);
        var setting = codec.Decode(value, path.Length);
        return path.Length == 0 && (setting.Children is null || setting.IsArray)
            ? throw new FormatException("It is the root of the configuration, so it must be a JSON object.")
            : new(id, setting, codec.Bytes);
    }

    private void Report(Transaction transaction, ConfigurationFault? fault)
    {
        if (transaction.Fault == fault)
            return;
        transaction.Fault = fault;
        if (fault is null)
        {
            problems.Set(transaction, ProblemKind.Bad, text: null);
            return;
        }
        var keys = transaction.Writes.Keys;
        var subject = fault.Register is { } id && keys.Contains(id) ? $"The register '{id.Key}'"
            : keys.Count == 1 ? $"The register '{keys.Single().Key}'"
            : $"One of the registers {string.Join(", ", keys.Take(MaxNamedKeys).Select(each => $"'{each.Key}'"))}"
                + (keys.Count > MaxNamedKeys ? $" and {keys.Count - MaxNamedKeys} more" : "");
        var effect = keys.Count == 1 ? "this write" : "its whole transaction";
        problems.Set(transaction, ProblemKind.Bad, $"{subject} is bad, so the configuration ignores {effect}. {fault.Reason}");
    }

    /// <param name="writes">Those that no later write has replaced. Null deletes a register.</param>
    private sealed class Transaction(long number, Dictionary<RegisterId, ReadOnlyMemory<byte>?> writes)
    {
        private readonly string[] paths = [.. writes.Keys.Select(id => id.Path)];

        public long Number => number;

        public Dictionary<RegisterId, ReadOnlyMemory<byte>?> Writes => writes;

        /// <summary>All that the transaction has written.</summary>
        public RegisterId[] Registers { get; } = [.. writes.Keys];

        public ConfigurationFault? Fault { get; set; }

        public bool MayHaveChanged(PathSet touched, bool hasFreed) =>
            Fault?.Kind == FaultKind.Context || (hasFreed && Fault?.Kind == FaultKind.Budget) || Array.Exists(paths, touched.Overlaps);
    }
}
