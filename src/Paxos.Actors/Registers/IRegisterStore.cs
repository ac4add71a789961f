using System.Collections.Immutable;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>How recent the answer to a read must be.</summary>
public enum Consistency
{
    /// <summary>The answer includes every write that was acknowledged before the read began, on any node.</summary>
    Linearizable,

    /// <summary>The node answers from its own state, which may be old, or very old if the node is cut off.</summary>
    Local,
}

/// <param name="Version">Null: no condition. 0: the key must be absent. Otherwise the key must have this version.</param>
public readonly record struct Condition(ulong? Version)
{
    public static readonly Condition None;

    public static readonly Condition Absent = new(0);

    // No register reaches this version.
    private const ulong Never = ulong.MaxValue;

    /// <summary>If not null, it replaces <see cref="Version"/>. A store that does not know it finds that the condition does not hold.</summary>
    internal VersionSet? Versions { get; private init; }

    /// <summary>The key must have one of these versions. 0 stands for an absent key.</summary>
    internal static Condition OneOf(IEnumerable<ulong> versions) => Of([.. versions.Distinct().Order()], isComplement: false);

    /// <summary>The key must have none of these versions. 0 stands for an absent key.</summary>
    internal static Condition NoneOf(IEnumerable<ulong> versions) => Of([.. versions.Distinct().Order()], isComplement: true);

    // A set is used only if one version cannot say the same, because it makes the command longer.
    private static Condition Of(ImmutableArray<ulong> listed, bool isComplement) => (listed, isComplement) switch
    {
        ([], true) => None,
        ([], false) => new(Never),
        ([var only], false) => new(only),
        _ => new(Never) { Versions = new VersionSet(listed, isComplement) },
    };
}

/// <summary>A value, and the revision of the store that wrote it. A version is never used twice.</summary>
public sealed record Versioned<T>(T Value, ulong Version);

public sealed record RegisterItem(string Key, ulong Version, ReadOnlyMemory<byte> Value)
{
    /// <summary>
    /// The remaining time to live as the answering node estimates it, at least 1 ms. A failover can extend it. Null: the key does not
    /// expire.
    /// </summary>
    public TimeSpan? Ttl { get; init; }

    /// <summary>
    /// The session that owns the key. The key is deleted when that session ends. A write without <see cref="RegisterOptions.Session"/>
    /// detaches the key. Null if the key has no session.
    /// </summary>
    public ulong? Session { get; init; }
}

/// <param name="Revision">The store's revision at which the page was read.</param>
/// <param name="Next">The value of <c>after</c> for the next page. Null: this is the last page.</param>
public sealed record RegisterPage(ulong Revision, IReadOnlyList<RegisterItem> Items, string? Next);

/// <summary>A page of registers with values of one type.</summary>
/// <param name="Revision">The store's revision at which the page was read.</param>
/// <param name="Items">The readable values by their whole keys, in the order of the keys.</param>
/// <param name="Unreadable">The keys that the range has skipped on request, each with the exception of the codec.</param>
/// <param name="Next">The value of <c>after</c> for the next page. Null: this is the last page.</param>
public sealed record RegisterPage<T>(
    ulong Revision, IReadOnlyDictionary<string, Versioned<T>> Items, ImmutableDictionary<string, Exception> Unreadable, string? Next);

/// <param name="Version">The new version. If the condition did not hold, the current version (0: absent).</param>
public readonly record struct Written(bool Happened, bool Created, ulong Version);

public enum RegisterEventKind
{
    Put,
    Delete,

    /// <summary>Earlier events may be missing. The event has the key's current value, or null if the key is absent.</summary>
    Reset,

    /// <summary>Nothing has changed. The node has applied everything up to <see cref="RegisterEvent.Revision"/>.</summary>
    Progress,
}

/// <param name="Revision">
/// A reset of a prefix has one event per key, all with the same revision, and ends with a Progress event. Keys that were not in the reset
/// are gone. To resume a watch, store <see cref="Position"/>, because a revision cannot point into a reset or a transaction.
/// </param>
/// <param name="Value">The value of a Put, or of a Reset if the key exists. Otherwise null.</param>
public sealed record RegisterEvent(RegisterEventKind Kind, ulong Revision, string Key, ReadOnlyMemory<byte>? Value, ulong Version)
{
    private readonly Uncompared<(WatchPosition? Position, bool StartsReset)> place;

    /// <summary>
    /// True if more puts or deletes with this <see cref="Version"/> follow, because a transaction, a prefix delete or the end of a session has changed
    /// several watched keys. <see cref="Revision"/> is then one less, so a new watch after it gets all of these changes again.
    /// </summary>
    public bool HasMore { get; init; }

    /// <inheritdoc cref="Change{T}.Position"/>
    public WatchPosition Position
    {
        get => place.Value.Position ?? WatchPosition.EndOf(Revision);
        init => place = new((value, StartsReset));
    }

    /// <summary>
    /// True for the first event of a reset. If an earlier reset or transaction is unfinished, this reset replaces it. Equality ignores it.
    /// </summary>
    public bool StartsReset { get => place.Value.StartsReset; init => place = new((place.Value.Position, value)); }
}

/// <summary>
/// Reads and writes registers as bytes. <see cref="InstanceName"/> has the rules for keys. A value has up to <see cref="MaxValueBytes"/>
/// bytes.
/// </summary>
/// <remarks>
/// All calls throw <see cref="ArgumentException"/> if a key or value is invalid, and <see cref="NotAppliedException"/> if the operation was
/// not applied. Writes and deletions throw <see cref="OutcomeUnknownException"/> if they may have been applied, and
/// <see cref="KeyConflictException"/> if the idempotency key belongs to another command.
/// <para>
/// If <c>paxos.registers.groups</c> is above 1, versions and revisions have an order only within one group, and atomicity holds for each
/// group. A prefix that spans groups cannot be watched. Its range reads each group at its own moment, and returns the lowest revision.
/// </para>
/// </remarks>
public interface IRegisterStore
{
    const int MaxValueBytes = RegisterCommand.MaxValueBytes;

    /// <summary>Reads a register. By default, it sees every write that was acknowledged before.</summary>
    /// <returns>Null: the key is absent.</returns>
    /// <exception cref="ArgumentException">An argument is invalid or too large.</exception>
    /// <exception cref="NotAppliedException">There was no answer in time. A retry is safe.</exception>
    Task<RegisterItem?> ReadAsync(string key, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default);

    /// <summary>Writes a register, and detaches it from its session. For sessions or fencing, use <see cref="PutAsync"/>.</summary>
    /// <param name="ttl">
    /// At least 1 ms. The key is deleted after this time, not sooner. Null: the key stays, even if it had a TTL before.
    /// </param>
    /// <param name="idempotencyKey">
    /// 1 to 128 bytes as UTF-8. A repeated call with the same key returns the first result, and is not applied again. The key is remembered
    /// for <c>paxos.log.idempotency-keep</c> after its last use.
    /// </param>
    /// <returns><see cref="Written.Happened"/> is false if the condition did not hold.</returns>
    /// <exception cref="ArgumentException">An argument is invalid or too large.</exception>
    /// <exception cref="NotAppliedException">Nothing has changed, for example because there was no quorum. A retry is safe.</exception>
    /// <exception cref="OutcomeUnknownException">The change may be applied, now or later. Read before you retry.</exception>
    /// <exception cref="KeyConflictException">The idempotency key belongs to another command.</exception>
    Task<Written> WriteAsync(
        string key, ReadOnlyMemory<byte> value, Condition condition = default, TimeSpan? ttl = null, string? idempotencyKey = null, CancellationToken ct = default);

    /// <summary>Deletes a register. For a fencing token, use <see cref="RemoveAsync"/>.</summary>
    /// <returns><see cref="Written.Happened"/> is true if the key existed and the condition held.</returns>
    /// <exception cref="ArgumentException">An argument is invalid or too large.</exception>
    /// <exception cref="NotAppliedException">Nothing has changed, for example because there was no quorum. A retry is safe.</exception>
    /// <exception cref="OutcomeUnknownException">The change may be applied, now or later. Read before you retry.</exception>
    /// <exception cref="KeyConflictException">The idempotency key belongs to another command.</exception>
    Task<Written> DeleteAsync(string key, Condition condition = default, string? idempotencyKey = null, CancellationToken ct = default);

    /// <summary>Returns the registers with this prefix, in the order of the keys' UTF-8 bytes.</summary>
    /// <param name="after">The page begins after this key, or with the first one.</param>
    /// <param name="limit">1 to 1,000 items. A page also ends at 1 MiB of values.</param>
    Task<RegisterPage> RangeAsync(
        string prefix, string? after = null, int limit = 100, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default);

    /// <summary>
    /// Watches one key, or all keys with a prefix, in the order of the changes. Each Reset is as fresh as a linearizable read. The watch
    /// waits while the node starts, or while a Reset lacks a quorum.
    /// </summary>
    /// <param name="after">The position of an event. Null: the watch begins with a Reset to the current state.</param>
    /// <exception cref="NotAppliedException">Waiting cannot help: a permission is missing, or the node has ended.</exception>
    IAsyncEnumerable<RegisterEvent> WatchAsync(
        string keyOrPrefix, bool isPrefix, WatchPosition? after = null, WatchOptions options = default, CancellationToken ct = default);

    /// <summary>Writes a register. Unlike <see cref="WriteAsync"/>, it also takes a session and a fencing token.</summary>
    Task<Written> PutAsync(string key, ReadOnlyMemory<byte> value, RegisterOptions options, CancellationToken ct = default);

    /// <summary>Deletes a register. Unlike <see cref="DeleteAsync"/>, it also takes a fencing token, which counts even if the key is absent.</summary>
    Task<Written> RemoveAsync(string key, RegisterOptions options, CancellationToken ct = default);

    /// <summary>Runs a transaction. If one step is refused, none is applied.</summary>
    /// <exception cref="ArgumentException">The transaction is empty, too large, has a key twice in a branch, or spans groups.</exception>
    Task<RegisterTransactionResult> TransactAsync(RegisterTransaction transaction, string? idempotencyKey = null, CancellationToken ct = default);

    /// <summary>Deletes all registers with the prefix, at one revision in each group, and returns their number.</summary>
    /// <param name="prefix">Empty: all registers.</param>
    Task<long> DeletePrefixAsync(string prefix, string? idempotencyKey = null, CancellationToken ct = default);

    /// <summary>
    /// Forgets the fencing tokens of all keys with the prefix, and returns their number. This frees their quota, but a former holder of the
    /// lock can write again. A user needs the permission <c>admin</c>.
    /// </summary>
    Task<long> ForgetFencingTokensAsync(string prefix, string? idempotencyKey = null, CancellationToken ct = default);

    /// <summary>Opens a session, which this process renews until it is disposed. Its keys are deleted when it ends.</summary>
    /// <param name="timeout">
    /// 1 second to 1 day. If the process is lost, the session ends after this time. With 4 seconds or more, it survives a failover.
    /// </param>
    Task<IRegisterSession> OpenSessionAsync(TimeSpan timeout, CancellationToken ct = default);
}

public static class RegisterStoreExtensions
{
    /// <summary>Returns a register with values of one type.</summary>
    /// <inheritdoc cref="PaxosExtension.Register"/>
    public static IRegister<T> Register<T>(this IRegisterStore store, string key, ICodec<T>? codec = null) => InstanceName.Problem(key) is { } problem
        ? throw new ArgumentException(problem, nameof(key))
        : new Register<T>(store, key, codec);

    /// <summary>Returns a page of the registers with this prefix.</summary>
    /// <param name="after">The page begins after this key, or with the first one.</param>
    /// <param name="limit">1 to 1,000 keys, the unreadable ones included. A page also ends at 1 MiB of values.</param>
    /// <param name="codec">Null: <see cref="RegisterCodec.For"/>.</param>
    /// <param name="skipUnreadable">True: an unreadable value is logged, and listed in <see cref="RegisterPage{T}.Unreadable"/>.</param>
    /// <exception cref="FormatException">The codec cannot read a stored value.</exception>
    public static async Task<RegisterPage<T>> RangeAsync<T>(
        this IRegisterStore store,
        string prefix,
        string? after = null,
        int limit = 100,
        Consistency consistency = Consistency.Linearizable,
        ICodec<T>? codec = null,
        bool skipUnreadable = false,
        CancellationToken ct = default)
    {
        var page = await store.RangeAsync(prefix, after, limit, consistency, ct).ConfigureAwait(false);
        var decoder = new RegisterDecoder<T>(store, codec);
        var items = ImmutableSortedDictionary.CreateBuilder<string, Versioned<T>>(RegisterKey.ByBytes);
        var unreadable = ImmutableDictionary.CreateBuilder<string, Exception>();
        foreach (var (key, version, bytes) in page.Items)
        {
            if (!skipUnreadable)
                items[key] = decoder.Decode(key, version, bytes);
            else if (decoder.TryDecode(new(RegisterEventKind.Reset, page.Revision, key, bytes, version), out var value, out var failure))
                items[key] = value!;
            else
                unreadable[key] = failure.Cause;
        }
        return new(page.Revision, items.ToImmutable(), unreadable.ToImmutable(), page.Next);
    }

    /// <summary>
    /// Copies all registers with the prefix into memory, and keeps the copy current until it is disposed. When the call returns, the copy has
    /// every write that was acknowledged before the call. Like a watch, it waits for its node and for a quorum.
    /// </summary>
    /// <param name="ct">Cancels only the opening.</param>
    /// <exception cref="ArgumentException">The prefix spans groups.</exception>
    public static Task<RegisterView<T>> OpenViewAsync<T>(this IRegisterStore store, string prefix, ICodec<T>? codec = null, CancellationToken ct = default) =>
        RegisterView<T>.OpenAsync(store, prefix, new RegisterDecoder<T>(store, codec), ct);
}
