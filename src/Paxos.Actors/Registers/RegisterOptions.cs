using Paxos.Actors.Exceptions;
using Paxos.Protocol;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>
/// The options of one put or delete. A put replaces the key's earlier time to live and session, also if it has none. An update or a
/// compare-and-set replaces only what these options give.
/// </summary>
public readonly record struct RegisterOptions
{
    public Condition Condition { get; init; }

    /// <summary>
    /// At least 1 ms. The key is deleted after this time, not sooner. With <see cref="Timeout.InfiniteTimeSpan"/>, an update keeps neither
    /// the key's deadline nor its session. A delete must not have a time to live.
    /// </summary>
    public TimeSpan? Ttl { get; init; }

    /// <summary>
    /// 1 to 128 bytes as UTF-8. A repeated call with the same key is not applied again. A put or a delete returns the first result. An
    /// update or a transaction with a function throws <see cref="AlreadyAppliedException"/>.
    /// </summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>
    /// The <see cref="IRegisterSession.Id"/> of the session with which the key ends. Only for a put, which throws
    /// <see cref="SessionExpiredException"/> if the session has ended.
    /// </summary>
    public ulong? Session { get; init; }

    /// <summary>
    /// The token of a lock, 1 or more. The call throws <see cref="StaleFencingTokenException"/> if a higher token was used on this key, even
    /// if the key was deleted since. Writes without a token are not checked.
    /// </summary>
    public ulong? FencingToken { get; init; }

    /// <summary>The key keeps its deadline and its session, unless these options give others. The condition is one version.</summary>
    internal bool KeepsLifetime { get; private init; }

    /// <summary>The value comes from an update, and has passed an app's own <see cref="IRegister{T}"/> without the stored bytes.</summary>
    internal bool IsUpdate { get; init; }

    /// <summary>The key loses its deadline, and has only the session that these options give.</summary>
    internal bool IsPermanent => Ttl == Timeout.InfiniteTimeSpan;

    /// <summary>Returns these options for a compare-and-set. 0: the key must be absent.</summary>
    internal RegisterOptions Replacing(ulong version) => this with
    {
        Condition = new Condition(version),
        KeepsLifetime = version != 0 && !IsPermanent && (Ttl is null || Session is null),
    };

    internal RegisterCommand.Put ToPut(string key, ReadOnlyMemory<byte> value)
    {
        ulong? ttlMs = IsPermanent || Ttl is not { } time ? null
            : time < TimeSpan.FromMilliseconds(1) ? 0 : (ulong)Math.Ceiling(time.TotalMilliseconds);
        return new RegisterCommand.Put(key, new Value(value), Condition.Version, ttlMs)
        {
            KeepsLifetime = KeepsLifetime,
            Versions = Condition.Versions,
            Session = NotZero(Session, "session"),
            Fence = NotZero(FencingToken, "fencing token"),
        };
    }

    /// <summary>Returns a put for a transaction, whose comparisons take the place of the condition.</summary>
    internal RegisterCommand.Put ToStep(string key, ReadOnlyMemory<byte> value, bool keepsLifetime) =>
        ToPut(key, value) with { KeepsLifetime = keepsLifetime && !IsPermanent };

    internal RegisterCommand ToDelete(string key) => Ttl is null && Session is null
        ? new RegisterCommand.Delete(key, Condition.Version) { Versions = Condition.Versions, Fence = NotZero(FencingToken, "fencing token") }
        : throw new ArgumentException("A delete does not accept the options Ttl (time to live) and Session.");

    // In a command, 0 means none. A caller's 0 is a variable that was never set.
    private static ulong NotZero(ulong? number, string what) =>
        number is 0 ? throw new ArgumentException($"The {what} is 0: give 1 or more, or none.") : number ?? 0;
}
