using System.Security.Cryptography;
using System.Text;
using Paxos.Actors.Registers;

namespace Paxos.TestKit.Histories;

/// <summary>
/// Records the calls to registers and their answers. A spec can then check that the registers were linearizable in spite of all faults.
/// </summary>
/// <remarks>
/// This class is thread-safe. All writes to a recorded register must be recorded. Local reads, ranges and watches are not recorded. A
/// register that is written with a time to live or an idempotency key is not checked. A long spec clears the history while no operation is
/// in progress, and continues with other registers.
/// </remarks>
public sealed class RecordedHistory
{
    /// <summary>The maximum number of recorded operations.</summary>
    public const int MaxOperations = 20_000;

    /// <summary>The maximum number of operations on one register. The time for the check grows with its square.</summary>
    public const int MaxOperationsOfAKey = 2_000;

    // Longer values are kept as a digest.
    private const int MaxValueLength = 48;

    private readonly Lock gate = new();
    private readonly SortedDictionary<string, List<RegisterOperation>> byKey = new(StringComparer.Ordinal);
    private readonly SortedSet<string> notChecked = new(StringComparer.Ordinal);
    private readonly HashSet<string> deletedPrefixes = [];
    private readonly TimeProvider time;
    private readonly long start;
    private int last;
    private long lastUs;

    public RecordedHistory()
        : this(TimeProvider.System)
    {
    }

    internal RecordedHistory(TimeProvider time) => (this.time, start) = (time, time.GetTimestamp());

    public int Count
    {
        get
        {
            lock (gate)
                return byKey.Values.Sum(operations => operations.Count);
        }
    }

    /// <summary>Registers that were written with a time to live, a session or an idempotency key, in a transaction, or by a prefix delete.</summary>
    public IReadOnlyCollection<string> NotChecked
    {
        get
        {
            lock (gate)
                return [.. notChecked.Union(byKey.Keys.Where(IsLeftOut)).Order(StringComparer.Ordinal)];
        }
    }

    // In virtual time, many calls begin and end at one moment. Their order must not be lost.
    private long NowUs => lastUs = Math.Max(lastUs + 1, (long)time.GetElapsedTime(start).TotalMicroseconds);

    /// <summary>Returns the same registers. Operations on the returned object are recorded.</summary>
    /// <param name="client">The client's name in error messages.</param>
    public RecordedRegisters Record(IRegisterStore registers, string client) => new(this, registers, client);

    /// <summary>
    /// Checks that every register was linearizable: one order of its operations explains all answers, and each operation takes effect
    /// between its call and its answer. An operation without an answer may take effect later, or never.
    /// </summary>
    /// <exception cref="SpecFailedException">
    /// There is no such order, or too many operations overlapped for the search. The message says which.
    /// </exception>
    public void AssertLinearizable()
    {
        List<(string Key, RegisterOperation[] Operations)> histories = [];
        lock (gate)
        {
            foreach (var (key, operations) in byKey)
            {
                if (!IsLeftOut(key))
                    histories.Add((key, [.. operations.Select(operation => operation with { })]));
            }
        }
        foreach (var (key, operations) in histories)
        {
            if (FirstProblem.Of(operations) is { } problem)
                throw new SpecFailedException($"Register '{key}': {problem}");
        }
    }

    /// <summary>
    /// Removes all operations. Use other registers afterwards, because the history does not know the values of the old ones.
    /// </summary>
    public void Clear()
    {
        lock (gate)
        {
            byKey.Clear();
            notChecked.Clear();
            deletedPrefixes.Clear();
        }
    }

    internal RegisterOperation Begin(string client, string key, RegisterAction action, ReadOnlyMemory<byte>? value = null, ulong? condition = null)
    {
        lock (gate)
        {
            if (!byKey.TryGetValue(key, out var operations))
                byKey.Add(key, operations = []);
            if (operations.Count >= MaxOperationsOfAKey || byKey.Values.Sum(of => of.Count) >= MaxOperations)
            {
                throw new InvalidOperationException(
                    $"The history is full. '{key}' has {operations.Count} of at most {MaxOperationsOfAKey} operations. All keys together "
                    + $"may have {MaxOperations}. Check the history, clear it, and continue with other keys.");
            }
            var operation = new RegisterOperation(++last, key, action)
            {
                Client = client,
                Value = value is { } bytes ? Text(bytes) : null,
                Condition = condition,
                InvokedUs = NowUs,
            };
            operations.Add(operation);
            return operation;
        }
    }

    internal void Return(RegisterOperation operation, RegisterItem? item)
    {
        lock (gate)
        {
            operation.ReturnedUs = NowUs;
            (operation.Read, operation.Version) = item is null ? (null, 0) : (Text(item.Value), item.Version);
        }
    }

    internal void Return(RegisterOperation operation, Written written)
    {
        lock (gate)
        {
            operation.ReturnedUs = NowUs;
            (operation.Happened, operation.Created, operation.Version) = (written.Happened, written.Created, written.Version);
        }
    }

    internal void Withdraw(RegisterOperation operation)
    {
        lock (gate)
        {
            if (byKey.TryGetValue(operation.Key, out var operations))
                operations.RemoveAll(other => ReferenceEquals(other, operation));
        }
    }

    internal void LeaveOut(string key)
    {
        lock (gate)
            notChecked.Add(key);
    }

    internal void LeaveOutPrefix(string prefix)
    {
        lock (gate)
            deletedPrefixes.Add(prefix);
    }

    private bool IsLeftOut(string key) => notChecked.Contains(key) || deletedPrefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));

    private static string Text(ReadOnlyMemory<byte> value)
    {
        if (value.Length <= MaxValueLength)
        {
            // Invalid UTF-8 is shown in hex, because different values need different texts.
            var text = Encoding.UTF8.GetString(value.Span);
            return Encoding.UTF8.GetBytes(text).AsSpan().SequenceEqual(value.Span) ? $"'{text}'" : Convert.ToHexString(value.Span);
        }
        return $"{value.Length} bytes with SHA-256 {Convert.ToHexString(SHA256.HashData(value.Span))}";
    }
}
