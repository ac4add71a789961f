using System.Runtime.ExceptionServices;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Json;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>
/// The registers as one run of a transaction's function sees them. Its changes take effect together, after the function has returned.
/// </summary>
/// <remarks>Several reads may be in progress at once. All methods throw <see cref="InvalidOperationException"/> after the run.</remarks>
public sealed class TypedTransaction
{
    private readonly Lock gate = new();
    private readonly OrderedDictionary<string, Entry> entries = new(StringComparer.Ordinal);
    private readonly IRegisterStore store;
    private readonly Consistency consistency;
    private readonly ulong? fencingToken;
    private readonly CancellationToken ct;
    private int readsInProgress;
    private bool hasEnded;

    internal TypedTransaction(IRegisterStore store, Consistency consistency, ulong? fencingToken, CancellationToken ct) =>
        (this.store, this.consistency, this.fencingToken, this.ct) = (store, consistency, fencingToken, ct);

    /// <summary>
    /// Returns the value that this run has set, or else the stored one. An absent key gives the default of the type, so ask for
    /// <c>int?</c> to tell it from 0. The transaction commits only if no key that it has read has changed.
    /// </summary>
    /// <param name="codec">Null: the default codec of registers.</param>
    /// <exception cref="FormatException">The codec cannot decode the value.</exception>
    public Task<T?> GetAsync<T>(string key, ICodec<T>? codec = null) => ReadAsync(RegisterOf(key, codec));

    /// <inheritdoc cref="GetAsync{T}(string, ICodec{T})" path="/*[not(self::param)]"/>
    /// <param name="register">Gives the key, the type and the codec. It must come from <c>Register</c> of the transaction's store.</param>
    public Task<T?> GetAsync<T>(IRegister<T> register) => ReadAsync(Own(register));

    /// <summary>
    /// Sets a value. If this run has read the key, the value is stored as the type of that read, and the key keeps its deadline, its
    /// session, and the stored JSON properties that the type lacks. If the run has not read the key, or has deleted it, the value replaces
    /// all of these.
    /// </summary>
    /// <param name="ttl">Another time to live, as in <see cref="RegisterOptions.Ttl"/>.</param>
    /// <param name="session">Another session, as in <see cref="RegisterOptions.Session"/>.</param>
    /// <param name="codec">Null: the codec of the read, or the default codec of registers.</param>
    /// <exception cref="ArgumentException">
    /// The type of the read cannot hold the value. Or no read gives the type, and a base type declares <typeparamref name="T"/> as derived.
    /// Or a stored property that the type lacks could be lost.
    /// </exception>
    /// <exception cref="InvalidOperationException">Two reads got the same value, and the key was set for one of them already.</exception>
    public void Set<T>(string key, T value, TimeSpan? ttl = null, ulong? session = null, ICodec<T>? codec = null) =>
        Write(RegisterOf(key, codec), value, new() { Ttl = ttl, Session = session, FencingToken = fencingToken }, isDeclared: false);

    /// <summary>Sets a value like <see cref="Set{T}(string, T, TimeSpan?, ulong?, ICodec{T})"/>, with the type of a register.</summary>
    /// <param name="register">Gives the key, the type and the codec. It must come from <c>Register</c> of the transaction's store.</param>
    public void Set<T>(IRegister<T> register, T value, TimeSpan? ttl = null, ulong? session = null) =>
        Write(Own(register), value, new() { Ttl = ttl, Session = session, FencingToken = fencingToken }, isDeclared: true);

    /// <summary>Deletes the key if it exists.</summary>
    public void Delete(string key)
    {
        // This checks the key.
        _ = store.Register<byte[]>(key);
        var step = RegisterStep.Delete(key, fencingToken);
        lock (gate)
        {
            var entry = EntryOf(key);
            (entry.Step, entry.Written, entry.WasDeleted, entry.IsContested, entry.Readers) = (step, null, true, false, 0);
            entry.Changes.Clear();
        }
    }

    private async Task<T?> ReadAsync<T>(Register<T> register)
    {
        Task<RegisterItem?> reading;
        lock (gate)
        {
            var entry = EntryOf(register.Key);
            reading = entry.Step is not null
                ? Task.FromResult(entry.Written)
                : entry.Read ??= store.ReadAsync(register.Key, consistency, ct);
            entry.HasReadOwnWrite |= entry.Step is not null;
            entry.Types.OnRead(register);
            entry.Readers++;
            readsInProgress++;
        }
        try
        {
            // The codec gets a copy, because it may return that memory, which the function may change.
            return await reading.ConfigureAwait(false) is { } item
                ? register.DecodeForUpdate(item with { Value = item.Value.ToArray() })
                : default;
        }
        finally
        {
            lock (gate)
                readsInProgress--;
        }
    }

    private void Write<T>(Register<T> register, T value, RegisterOptions options, bool isDeclared)
    {
        if (value is Task)
            throw new ArgumentException($"The value for '{register.Key}' is a task. Await it, and set its result.", nameof(value));
        lock (gate)
        {
            var entry = EntryOf(register.Key);
            if (entry.Read is { IsCompleted: false })
                throw new InvalidOperationException($"The read of '{register.Key}' is still in progress. Await GetAsync before Set.");
            if (entry is { IsContested: true, Readers: 0 })
            {
                throw new InvalidOperationException(
                    $"The function has read '{register.Key}' twice, and sets it twice, so the first change would be lost. "
                    + "Read the key again after the first Set.");
            }
            var old = entry.WasDeleted ? null : entry.Stored;
            var own = entry.HasReadOwnWrite ? entry.Written : null;
            var (bytes, change) = entry.Types.Encode(register, value, own ?? old, isDeclared, entry.WasDeleted);
            bytes = bytes.ToArray();
            // A key that the run has read keeps its lifetime, also the one that an earlier Set has given it.
            var last = entry.Read is null ? own : entry.Written;
            if (!options.IsPermanent)
                options = options with { Ttl = options.Ttl ?? last?.Ttl, Session = options.Session ?? last?.Session };
            // The version that was read vouches for the deadline and the session too, because only a put changes them.
            var keepsLifetime = (last is null || entry.Step!.Command is RegisterCommand.Put { KeepsLifetime: true })
                && ((old?.Ttl is not null && options.Ttl is null) || (old?.Session is not null && options.Session is null));
            entry.Step = new RegisterStep(options.ToStep(register.Key, bytes, keepsLifetime));
            entry.Written = new RegisterItem(register.Key, old?.Version ?? 0, bytes) { Ttl = options.Ttl, Session = options.Session };
            if (own is null)
                entry.Changes.Clear();
            entry.Changes.Add(change);
            (entry.IsContested, entry.Readers) = (entry.Readers > 1, 0);
        }
    }

    /// <exception cref="InvalidOperationException">Code that waits for a read would make its changes after the commit.</exception>
    internal void ThrowIfReading()
    {
        lock (gate)
        {
            if (readsInProgress > 0)
                throw new InvalidOperationException("The transaction's function has returned during a read. Await all its work.");
        }
    }

    /// <inheritdoc cref="MovedObjects.Check"/>
    internal void ThrowIfMoved()
    {
        var moved = new MovedObjects();
        lock (gate)
        {
            foreach (var (key, entry) in entries)
                moved.Add(key, entry.Changes, entry.DropsStored ? entry.Types.UnknownIn(entry.Stored!) : null);
            moved.Check();
        }
    }

    /// <summary>Ends the run, and returns a check for each key that it has read, and a step for each key that it has changed.</summary>
    /// <exception cref="NotAppliedException">The cluster has not answered a read. The function may have caught this exception.</exception>
    internal (RegisterCheck[] Checks, RegisterStep[] Steps) End()
    {
        lock (gate)
            hasEnded = true;
        List<RegisterCheck> checks = [];
        List<RegisterStep> steps = [];
        foreach (var (key, entry) in entries)
        {
            if (entry.Read is { IsCompletedSuccessfully: true })
                checks.Add(RegisterCheck.Version(key, entry.Stored?.Version ?? 0));
            else if (entry.Read?.Exception?.InnerException is PaxosException failure && !Attempts.IsRefusedBeforeLog(failure))
                ExceptionDispatchInfo.Throw(failure);
            if (entry.Step is { } step)
                steps.Add(step);
        }
        return ([.. checks], [.. steps]);
    }

    private Register<T> RegisterOf<T>(string key, ICodec<T>? codec) => (Register<T>)store.Register(key, codec);

    // An app's own register or store may map the key to another one.
    private Register<T> Own<T>(IRegister<T> register) => register is Register<T> own && own.Store == store
        ? own
        : throw new ArgumentException("A transaction needs a register from Register<T>(key) of its own store.", nameof(register));

    private Entry EntryOf(string key)
    {
        if (hasEnded)
            throw new InvalidOperationException("The transaction's function has returned. Await all its work inside the function.");
        if (!entries.TryGetValue(key, out var entry))
            entries.Add(key, entry = new Entry());
        return entry;
    }

    private sealed class Entry
    {
        public Task<RegisterItem?>? Read { get; set; }

        /// <summary>Null if the key is absent, or was not read.</summary>
        public RegisterItem? Stored => Read is { IsCompletedSuccessfully: true } ? Read.Result : null;

        /// <summary>The last change of the key, or null.</summary>
        public RegisterStep? Step { get; set; }

        /// <summary>What a read returns after <see cref="Step"/>.</summary>
        public RegisterItem? Written { get; set; }

        public KeyTypes Types { get; } = new();

        /// <summary>The writes that have led from the stored value to <see cref="Written"/>. One without JSON is null.</summary>
        public List<JsonChange?> Changes { get; } = [];

        /// <summary>True if the run keeps nothing of the value that it has read.</summary>
        public bool DropsStored => Stored is not null && (WasDeleted || Changes.Exists(change => change?.Before is null));

        public bool WasDeleted { get; set; }

        public bool HasReadOwnWrite { get; set; }

        /// <summary>The number of reads since the last change.</summary>
        public int Readers { get; set; }

        /// <summary>Whether several reads have got the value that the last <c>Set</c> has replaced.</summary>
        public bool IsContested { get; set; }
    }
}
