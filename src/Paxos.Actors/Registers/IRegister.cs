using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Registers;

/// <summary>Turns values into bytes and back. It must be thread-safe.</summary>
/// <remarks>All members and clients need the same codec, and later releases of the app must still read its bytes.</remarks>
public interface ICodec<T>
{
    /// <summary>
    /// Returns the bytes to store or send, which must not change afterwards. The results of a state machine must have the same bytes on
    /// all nodes.
    /// </summary>
    /// <exception cref="ArgumentException">The value cannot be encoded.</exception>
    ReadOnlyMemory<byte> Encode(T value);

    /// <summary>Returns the value that <see cref="Encode"/> has turned into these bytes.</summary>
    /// <exception cref="FormatException">The bytes are not a value of this type.</exception>
    T Decode(ReadOnlyMemory<byte> bytes);
}

/// <summary>A replicated register with linearizable operations.</summary>
/// <remarks>The methods throw the exceptions of <see cref="IRegisterStore"/>.</remarks>
public interface IRegister<T>
{
    string Key { get; }

    /// <summary>
    /// Reads the value and its version, and sees every write that was acknowledged before. For a possibly stale read without a quorum, use
    /// <see cref="IRegisterStore.ReadAsync"/> with <see cref="Consistency.Local"/>.
    /// </summary>
    /// <returns>Null: the register is absent.</returns>
    /// <exception cref="NotAppliedException">There was no answer in time. A retry is safe.</exception>
    /// <exception cref="FormatException">The codec cannot read the stored value.</exception>
    Task<Versioned<T>?> ReadAsync(CancellationToken ct = default);

    /// <summary>
    /// Writes the value, whatever the register holds. This removes its time to live, and detaches it from its session. To set those, or a
    /// condition, an idempotency key or a fencing token, use <see cref="PutAsync"/>.
    /// </summary>
    /// <param name="ct">Ends the wait, but may not prevent the write.</param>
    /// <returns>The value with its new version.</returns>
    /// <exception cref="ArgumentException">The value is too large, or the codec would lose a part of it.</exception>
    /// <exception cref="NotAppliedException">Nothing has changed, for example because there was no quorum. A retry is safe.</exception>
    /// <exception cref="OutcomeUnknownException">The change may be applied, now or later. Read before you retry.</exception>
    Task<Versioned<T>> WriteAsync(T value, CancellationToken ct = default);

    /// <summary>
    /// Replaces the whole value, but only if the register has this version (compare-and-set). The key keeps its deadline and its session.
    /// To retry until that succeeds, use <see cref="RegisterUpdates.UpdateAsync"/>.
    /// </summary>
    /// <param name="version">The version that the register must have. 0: the register must be absent.</param>
    /// <returns>Null: the register had another version, and was not changed.</returns>
    /// <exception cref="ArgumentException">The value is too large, or the codec would lose a part of it.</exception>
    /// <exception cref="NotAppliedException">Nothing has changed, for example because there was no quorum. A retry is safe.</exception>
    /// <exception cref="OutcomeUnknownException">The change may be applied, now or later. Read before you retry.</exception>
    Task<Versioned<T>?> TryReplaceAsync(ulong version, T value, CancellationToken ct = default);

    /// <summary>Deletes the register. For an idempotency key or a fencing token, use <see cref="RemoveAsync"/>.</summary>
    /// <param name="version">The version that the register must have. Null: any version.</param>
    /// <returns>False: the register was absent or had another version.</returns>
    /// <exception cref="NotAppliedException">Nothing has changed, for example because there was no quorum. A retry is safe.</exception>
    /// <exception cref="OutcomeUnknownException">The change may be applied, now or later. Read before you retry.</exception>
    Task<bool> DeleteAsync(ulong? version = null, CancellationToken ct = default);

    /// <summary>
    /// Returns the changes in their order. It waits for its node and for a quorum, so that each reset is as fresh as
    /// <see cref="ReadAsync"/>. It skips a value that the codec refuses (<see cref="WatchOptions.OnUnreadable"/>).
    /// </summary>
    /// <param name="after">The position of a change. Null: the watch begins with the current value.</param>
    /// <exception cref="NotAppliedException">Waiting cannot help: a permission is missing, or the node has ended.</exception>
    IAsyncEnumerable<Change<T>> WatchAsync(WatchPosition? after = null, WatchOptions options = default, CancellationToken ct = default);

    /// <summary>
    /// Writes the value with a condition, a time to live, an idempotency key, a session or a fencing token. Without any of them, use
    /// <see cref="WriteAsync"/>.
    /// </summary>
    /// <returns>Null: the condition did not hold.</returns>
    /// <exception cref="ArgumentException">The value is too large, or the codec would lose a part of it.</exception>
    /// <exception cref="NotAppliedException">Nothing has changed, for example because there was no quorum. A retry is safe.</exception>
    /// <exception cref="OutcomeUnknownException">The change may be applied, now or later. Read before you retry.</exception>
    /// <exception cref="KeyConflictException">The idempotency key belongs to another command.</exception>
    /// <exception cref="StaleFencingTokenException">Nothing has changed, because a higher token was used for this key.</exception>
    Task<Versioned<T>?> PutAsync(T value, RegisterOptions options, CancellationToken ct = default);

    /// <summary>Deletes the register with an idempotency key or a fencing token. Otherwise use <see cref="DeleteAsync"/>.</summary>
    /// <returns>False if the register was absent, or the condition did not hold.</returns>
    /// <exception cref="NotAppliedException">Nothing has changed, for example because there was no quorum. A retry is safe.</exception>
    /// <exception cref="OutcomeUnknownException">The change may be applied, now or later. Read before you retry.</exception>
    /// <exception cref="KeyConflictException">The idempotency key belongs to another command.</exception>
    /// <exception cref="StaleFencingTokenException">Nothing has changed, because a higher token was used for this key.</exception>
    Task<bool> RemoveAsync(RegisterOptions options, CancellationToken ct = default);
}
