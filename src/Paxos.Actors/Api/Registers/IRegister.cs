using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Registers;

/// <summary>Turns values into bytes and back. It must be thread-safe.</summary>
public interface ICodec<T>
{
    ReadOnlyMemory<byte> Encode(T value);

    /// <exception cref="FormatException">The bytes are not a value of this type.</exception>
    T Decode(ReadOnlyMemory<byte> bytes);
}

/// <param name="Value">The new value. Null: the register is absent.</param>
/// <param name="IsReset">True if earlier changes may be missing. <paramref name="Value"/> is then the current value.</param>
public sealed record Change<T>(string Key, Versioned<T>? Value, ulong Revision, bool IsReset);

/// <summary>A replicated register with linearizable operations.</summary>
/// <remarks>The methods throw the exceptions of <see cref="IRegisterStore"/>.</remarks>
public interface IRegister<T>
{
    string Key { get; }

    /// <returns>Null: the register is absent.</returns>
    Task<Versioned<T>?> ReadAsync(CancellationToken ct = default);

    Task<Versioned<T>> WriteAsync(T value, CancellationToken ct = default);

    /// <param name="version">The version that the register must have. 0: the register must be absent.</param>
    /// <returns>Null: the register had another version, and was not changed.</returns>
    Task<Versioned<T>?> TryReplaceAsync(ulong version, T value, CancellationToken ct = default);

    /// <param name="version">The version that the register must have. Null: any version.</param>
    /// <returns>False: the register was absent or had another version.</returns>
    Task<bool> DeleteAsync(ulong? version = null, CancellationToken ct = default);

    /// <summary>Waits for its node and for a quorum, so that each reset is as fresh as <see cref="ReadAsync"/>.</summary>
    /// <param name="from">The watch begins after this version. Null: it begins with the current value.</param>
    IAsyncEnumerable<Change<T>> WatchAsync(ulong? from = null, CancellationToken ct = default);

    /// <summary>Like <see cref="WatchAsync"/>, but a reset has the node's own copy. That needs no quorum, and may be very old.</summary>
    IAsyncEnumerable<Change<T>> WatchLocalAsync(ulong? from = null, CancellationToken ct = default) => WatchAsync(from, ct);

    /// <summary>Writes the value with a condition, a time to live, an idempotency key, a session or a fencing token.</summary>
    /// <returns>Null: the condition did not hold.</returns>
    async Task<Versioned<T>?> PutAsync(T value, RegisterOptions options, CancellationToken ct = default) =>
        options with { Condition = default } != default ? throw Unsupported.By(this)
        : options.Condition.Version is { } version ? await TryReplaceAsync(version, value, ct).ConfigureAwait(false)
        : await WriteAsync(value, ct).ConfigureAwait(false);

    /// <summary>Deletes the register with a condition, an idempotency key or a fencing token.</summary>
    /// <returns>False if the register was absent, or the condition did not hold.</returns>
    Task<bool> RemoveAsync(RegisterOptions options, CancellationToken ct = default) =>
        options with { Condition = default } == default ? DeleteAsync(options.Condition.Version, ct) : throw Unsupported.By(this);
}
