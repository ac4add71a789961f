using Paxos.Actors.Registers;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>Decides which writes reach the configuration, and holds the others back. One thread uses it at a time.</summary>
/// <remarks>
/// <para>Invariant: each write in <see cref="Accepted"/> has parsed and bound, and so has the rest of its transaction.</para>
/// <para>
/// Each transaction is tried on a copy of the settings before it is published, so <c>IConfiguration</c> and all options agree. The
/// deletions of a reset wait for all its other writes.
/// </para>
/// </remarks>
internal sealed class Admission(long budgetBytes, OptionsCatalog options, ConfigurationProblems problems)
{
    private const int MaxNamedKeys = 5;
    private const int MaxRoundsBeforeHalving = 8;

    private readonly HashSet<RegisterId> accepted = [];

    // The transaction with the newest write of each register, if that write is not accepted.
    private readonly Dictionary<RegisterId, Transaction> waiting = [];
    private readonly HashSet<Transaction> held = [];
    private readonly HashSet<RegisterId> unknown = [];
    private readonly HashSet<RegisterConfiguration> loaded = [];
    private long usedBytes;
    private long transactions;

    public ConfigurationRevision Accepted { get; private set; } = ConfigurationRevision.Empty;

    /// <summary>The registers that were held back before the app had all values. They have no last good value.</summary>
    public IReadOnlyCollection<RegisterId> Unknown => unknown;

    /// <summary>True once the app has had all values. From then on, absence is the last good value of a new register.</summary>
    public bool WasComplete { get; set; }

    /// <summary>The memory of all settings that were ever accepted.</summary>
    public long TotalBytes { get; private set; }

    public bool HasLoaded(RegisterConfiguration source) => loaded.Contains(source);

    /// <summary>Returns the registers whose settings have changed.</summary>
    public HashSet<RegisterId> Apply(RegisterConfiguration source, RegisterBatch batch)
    {
        var events = batch.Events.Where(change => source.Has(change.Key)).ToList();
        var written = batch.IsReset ? BeginReset(source, events) : Begin(source, events, mates: []);
        if (!WasComplete)
            unknown.UnionWith(written.Where(id => !accepted.Contains(id)));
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

    // The registers of one transaction have the same version. A write that waits already stays in its transaction.
    private List<RegisterId> BeginReset(RegisterConfiguration source, List<RegisterEvent> events)
    {
        loaded.Add(source);
        var existing = events.Select(change => change.Key).ToHashSet(StringComparer.Ordinal);
        var gone = accepted.Union(waiting.Keys)
            .Where(id => id.Source == source && !existing.Contains(id.Key))
            .Select(id => new RegisterEvent(RegisterEventKind.Delete, 0, id.Key, null, 0))
            .Where(IsNews)
            .ToList();
        var present = events.Where(IsNews).OrderBy(change => change.Version).ToList();
        // A deletion has no version, so it may belong to any of the other writes.
        var written = Begin(source, gone, mates: present.Select(change => new RegisterId(source, change.Key)));
        written.AddRange(present.GroupBy(change => change.Version).SelectMany(writes => Begin(source, writes, mates: [])));
        return written;

        bool IsNews(RegisterEvent change) => new RegisterId(source, change.Key) is var id && !(waiting.TryGetValue(id, out var known)
            && (known.Writes[id] is { } old ? change.Value is { } value && old.Span.SequenceEqual(value.Span) : change.Value is null));
    }

    private List<RegisterId> Begin(RegisterConfiguration source, IEnumerable<RegisterEvent> events, IEnumerable<RegisterId> mates)
    {
        var writes = events.ToDictionary(change => new RegisterId(source, change.Key), change => change.Value);
        if (writes.Count == 0)
            return [];
        var transaction = new Transaction(++transactions, writes, [.. writes.Keys, .. mates]);
        foreach (var id in writes.Keys)
        {
            if (waiting.TryGetValue(id, out var earlier))
            {
                earlier.Writes.Remove(id);
                if ((earlier.Fault?.Register ?? id) == id || earlier.Writes.Count == 0)
                    Report(earlier, fault: null);
                if (earlier.Writes.Count == 0)
                    held.Remove(earlier);
            }
            waiting[id] = transaction;
        }
        held.Add(transaction);
        return [.. writes.Keys];
    }

    // The transactions are tried together first, because one register may bind only with another.
    private void Admit(List<Transaction> due, List<RegisterId> written, HashSet<RegisterId> changed)
    {
        for (var round = 0; round < MaxRoundsBeforeHalving; round++)
        {
            var ready = ReadyOf(due);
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
                if (fault is { Kind: FaultKind.Value, Register: { } id } && waiting.TryGetValue(id, out var bad) && ready.Remove(bad))
                    Report(bad, fault);
            }
            if (due.RemoveAll(transaction => !ready.Contains(transaction)) == 0)
                break;
        }
        Admit(due[..(due.Count / 2)], written, changed);
        Admit(due[(due.Count / 2)..], written, changed);
    }

    // If a later write to one of a transaction's registers is held back, the app would see only a part of that transaction.
    private HashSet<Transaction> ReadyOf(List<Transaction> due)
    {
        HashSet<Transaction> ready = [];
        foreach (var transaction in Enumerable.Reverse(due))
        {
            if (transaction.Registers.All(id => !waiting.TryGetValue(id, out var last) || last == transaction || ready.Contains(last)))
                ready.Add(transaction);
        }
        return ready;
    }

    private List<ConfigurationFault> TryAccept(List<Transaction> due, List<RegisterId> written, HashSet<RegisterId> changed)
    {
        var writes = due.SelectMany(transaction => transaction.Writes).ToList();
        var (next, bytes) = (Accepted, usedBytes - writes.Sum(write => Accepted.RegisterOf(write.Key)?.Bytes ?? 0));
        List<RegisterId> different = [];
        List<ConfigurationFault> faults = [];
        foreach (var (id, value) in writes)
        {
            ConfiguredRegister? register;
            try
            {
                register = value is { } text ? Decode(id, text, budgetBytes - bytes) : null;
            }
            catch (FormatException e)
            {
                faults.Add(new(e.Message, id, FaultKind.Value));
                continue;
            }
            catch (InvalidDataException e)
            {
                return [.. faults, new(e.Message, id, FaultKind.Budget)];
            }
            bytes += register?.Bytes ?? 0;
            var old = Accepted.RegisterOf(id);
            if (register?.Setting.IsSameAs(old?.Setting) ?? (old is null))
                continue;
            next = next.With(id, register);
            different.Add(id);
        }
        if (faults.Count == 0)
            faults = options.Check(Accepted, next, new PathSet(different.Select(id => id.Path)));
        if (faults.Count > 0)
            return faults;
        TotalBytes += different.Sum(id => next.RegisterOf(id)?.Bytes ?? 0);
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
        var subject = fault.Register is { } id ? $"The register '{id.Key}'"
            : keys.Count == 1 ? $"The register '{keys.Single().Key}'"
            : $"One of the registers {string.Join(", ", keys.Take(MaxNamedKeys).Select(each => $"'{each.Key}'"))}"
                + (keys.Count > MaxNamedKeys ? $" and {keys.Count - MaxNamedKeys} more" : "");
        var effect = fault.Register is { } other && !keys.Contains(other) ? $"the change of '{keys.First().Key}', which would uncover it"
            : keys.Count == 1 ? "this write"
            : "its whole transaction";
        problems.Set(transaction, ProblemKind.Bad, $"{subject} is bad, so the configuration ignores {effect}. {fault.Reason}");
    }

    /// <param name="writes">The writes that no later write has replaced. Null deletes a register.</param>
    /// <param name="registers">All registers that the transaction has written, or may have.</param>
    private sealed class Transaction(long number, Dictionary<RegisterId, ReadOnlyMemory<byte>?> writes, RegisterId[] registers)
    {
        private readonly string[] paths = Array.ConvertAll(registers, id => id.Path);

        public long Number => number;

        public Dictionary<RegisterId, ReadOnlyMemory<byte>?> Writes => writes;

        public RegisterId[] Registers => registers;

        public ConfigurationFault? Fault { get; set; }

        public bool MayHaveChanged(PathSet touched, bool hasFreed) => Fault switch
        {
            // Only a write to that register mends it, and such a write clears the fault.
            { Kind: FaultKind.Value, Register: { } bad } when writes.ContainsKey(bad) => false,
            { Kind: FaultKind.Context } when touched.Overlaps(Fault.Scope) => true,
            { Kind: FaultKind.Budget } when hasFreed => true,
            _ => Array.Exists(paths, touched.Overlaps),
        };
    }
}
