using System.Runtime.CompilerServices;
using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Json;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;

namespace Paxos.Actors.Messaging;

/// <summary>Reads a register. The reply is <see cref="GetSuccess{T}"/> or <see cref="NotFound"/>.</summary>
public sealed record Get<T>(string Key, object? Request = null) : GatewayCall(Request)
{
    public Consistency Consistency { get; init; }

    internal override bool IsRead => true;

    internal override bool IsLocal => Consistency == Consistency.Local;

    /// <summary>Null: the default codec of the type.</summary>
    public ICodec<T>? Codec { get; init; }

    internal override async Task<GatewayReply> RunAsync(IPaxos paxos, CallOptions options) =>
        await paxos.Registers.ReadAsync(Key, Consistency).ConfigureAwait(false) is { } item
        && new RegisterDecoder<T>(paxos.Registers, Codec).Decode(Key, item.Version, item.Value) is var (value, version)
            ? new GetSuccess<T>(Key, value, version)
            : new NotFound(Key);
}

/// <summary>Writes a register. The reply is <see cref="PutSuccess"/> or <see cref="VersionMismatch"/>.</summary>
public record Put<T>(string Key, T Value, object? Request = null) : GatewayCall(Request)
{
    public RegisterOptions Options { get; init; }

    /// <inheritdoc cref="Get{T}.Codec"/>
    public ICodec<T>? Codec { get; init; }

    internal override IEnumerable<ulong> FencingTokens => Options.FencingToken is { } token ? [token] : [];

    internal override async Task<GatewayReply> RunAsync(IPaxos paxos, CallOptions options)
    {
        var codec = Codecs.ForMessage(this, Key, Codec);
        var written = await PutAsync(RegistersOf(paxos, options), codec.Encode(Value)).ConfigureAwait(false);
        return written.Happened ? new PutSuccess(Key, written.Version) : new VersionMismatch(Key, written.Version);
    }

    private protected virtual Task<Written> PutAsync(IRegisterStore store, ReadOnlyMemory<byte> bytes) =>
        store.PutAsync(Key, bytes, Options);
}

/// <summary>
/// Writes a register if it has this version. 0: it must be absent. The key keeps its deadline and session, unless the options give others.
/// </summary>
/// <remarks>Like an update, it keeps the stored JSON properties that the type lacks, and fails if it cannot do that.</remarks>
public sealed record CompareAndSet<T>(string Key, ulong Version, T Value, object? Request = null) : Put<T>(Key, Value, Request)
{
    // The codec of a value that can have properties, or null.
    private JsonCodec<T>? Merging => Version != 0 && Codecs.ForRegister(Codec) is JsonCodec<T> json
        && json.Model.Kind is not (TypeKind.Scalar or TypeKind.Enum) ? json : null;

    // The other command with this idempotency key may be an earlier copy of this message, which has kept other properties.
    internal override bool MayBeAppliedDespite(Exception cause) =>
        cause is KeyConflictException ? Merging is not null : cause is not FormatException && base.MayBeAppliedDespite(cause);

    private protected override async Task<Written> PutAsync(IRegisterStore store, ReadOnlyMemory<byte> bytes)
    {
        if (Merging is not { } json || await store.ReadAsync(Key).ConfigureAwait(false) is not { } stored)
            return await SendAsync(bytes).ConfigureAwait(false);
        if (stored.Version == Version)
            return await SendAsync(Merge()).ConfigureAwait(false);
        try
        {
            return await SendAsync(bytes).ConfigureAwait(false);
        }
        // The log answers a repeat only if it has the first bytes. The current value gives them while the kept properties are the same.
        catch (KeyConflictException) when (TryMerge() is { } first)
        {
            return await SendAsync(first).ConfigureAwait(false);
        }

        Task<Written> SendAsync(ReadOnlyMemory<byte> value) => store.PutAsync(Key, value, Options.Replacing(Version));

        ReadOnlyMemory<byte> Merge()
        {
            // An unreadable value fails as in an update.
            _ = new RegisterDecoder<T>(store, Codec).Decode(Key, stored.Version, stored.Value);
            return JsonUpdate.Apply(json, stored, bytes).Bytes;
        }

        byte[]? TryMerge()
        {
            try
            {
                return Merge().ToArray();
            }
            catch (Exception e) when (e is FormatException or ArgumentException)
            {
                return null;
            }
        }
    }
}

/// <summary>
/// Changes a register with a function, like <see cref="RegisterUpdates.UpdateAsync"/>. The reply is <see cref="UpdateSuccess{T}"/>.
/// </summary>
/// <param name="Modify">
/// Gets the default of the type if the register is absent. It runs outside of the sender, and perhaps several times, so it must not use the
/// actor's state or have effects. If it throws, the reply is a <see cref="RequestFailed"/> with that exception.
/// </param>
public sealed record Update<T>(string Key, Func<T?, T> Modify, object? Request = null) : GatewayCall(Request)
{
    /// <summary>With an idempotency key, a repeat fails with <see cref="AlreadyAppliedException"/>.</summary>
    public RegisterOptions Options { get; init; }

    /// <inheritdoc cref="Get{T}.Codec"/>
    public ICodec<T>? Codec { get; init; }

    internal override IEnumerable<ulong> FencingTokens => Options.FencingToken is { } token ? [token] : [];

    // The function and the codec may throw anything, but only before a write.
    internal override bool MayBeAppliedDespite(Exception cause) => cause is OutcomeUnknownException or AlreadyAppliedException;

    internal override async Task<GatewayReply> RunAsync(IPaxos paxos, CallOptions options)
    {
        var register = RegistersOf(paxos, options).Register(Key, Codecs.ForMessage(this, Key, Codec));
        var (value, version) = await register.UpdateAsync(Modify, Options).ConfigureAwait(false);
        return new UpdateSuccess<T>(Key, value, version);
    }
}

/// <summary>Deletes a register. The reply is <see cref="DeleteSuccess"/>, <see cref="NotFound"/> or <see cref="VersionMismatch"/>.</summary>
public sealed record Delete(string Key, object? Request = null) : GatewayCall(Request)
{
    public RegisterOptions Options { get; init; }

    internal override IEnumerable<ulong> FencingTokens => Options.FencingToken is { } token ? [token] : [];

    internal override async Task<GatewayReply> RunAsync(IPaxos paxos, CallOptions options) =>
        await RegistersOf(paxos, options).RemoveAsync(Key, Options).ConfigureAwait(false) switch
        {
            { Happened: true } => new DeleteSuccess(Key, Count: 1),
            { Version: 0 } => new NotFound(Key),
            { Version: var current } => new VersionMismatch(Key, current),
        };
}

/// <summary>Deletes all registers with a prefix. The reply is <see cref="DeleteSuccess"/>.</summary>
public sealed record DeletePrefix(string Prefix, object? Request = null) : GatewayCall(Request)
{
    public string? IdempotencyKey { get; init; }

    internal override async Task<GatewayReply> RunAsync(IPaxos paxos, CallOptions options) =>
        new DeleteSuccess(Prefix, await RegistersOf(paxos, options).DeletePrefixAsync(Prefix, IdempotencyKey).ConfigureAwait(false));
}

/// <summary>Runs a transaction. The reply is <see cref="Transacted"/>, whichever branch ran.</summary>
public sealed record Transact(RegisterTransaction Transaction, object? Request = null) : GatewayCall(Request)
{
    public string? IdempotencyKey { get; init; }

    internal override IEnumerable<ulong> FencingTokens => Transaction.Then.Concat(Transaction.Else).Select(step => step.Command.Fence);

    internal override async Task<GatewayReply> RunAsync(IPaxos paxos, CallOptions options) =>
        new Transacted(await RegistersOf(paxos, options).TransactAsync(Transaction, IdempotencyKey).ConfigureAwait(false));
}

/// <summary>Subscribes to <see cref="Changed{T}"/>. An unreadable value is logged and skipped, and its key never looks deleted.</summary>
public sealed record Subscribe<T>(string Key, IActorRef Subscriber, object? Request = null) : GatewaySubscription(Subscriber, Request)
{
    /// <summary>True: <see cref="Key"/> is a prefix.</summary>
    public bool IsPrefix { get; init; }

    /// <summary>The events begin after this position. Null: they begin with a reset.</summary>
    public WatchPosition? After { get; init; }

    /// <inheritdoc cref="Get{T}.Codec"/>
    public ICodec<T>? Codec { get; init; }

    /// <summary>How fresh a reset is. <see cref="Consistency.Local"/> needs no quorum.</summary>
    public Consistency Consistency { get; init; }

    /// <summary>
    /// Gets each skipped value, in order with the events. It runs in the gateway's actor and must not block, so pass <c>Self.Tell</c>. If
    /// it throws, the subscription ends with a <see cref="RequestFailed"/> that has the exception.
    /// </summary>
    public Action<UnreadableValue>? OnUnreadable { get; init; }

    internal override (string? Machine, string Key) Target => (null, Key);

    internal override GatewaySubscription Identity => this with { After = null, Codec = null, OnUnreadable = null };

    internal override async IAsyncEnumerable<GatewayReply> WatchAsync(
        IPaxos paxos, Action<Action> inOrder, [EnumeratorCancellation] CancellationToken ct)
    {
        var options = new WatchOptions { Consistency = Consistency, OnUnreadable = Ordered(OnUnreadable, inOrder) };
        await foreach (var batch in paxos.Registers.WatchBatchesAsync(Key, IsPrefix, After, options, Codec, ct).ConfigureAwait(false))
            yield return new Changed<T>(Key, batch.Revision, batch.IsReset, batch.Changes) { Position = batch.Position };
    }
}

public sealed record GetSuccess<T>(string Key, T Value, ulong Version) : GatewayReply;

public sealed record NotFound(string Key) : GatewayReply;

public sealed record PutSuccess(string Key, ulong Version) : GatewayReply;

/// <param name="Value">The result of the function, which the register has at this version.</param>
public sealed record UpdateSuccess<T>(string Key, T Value, ulong Version) : GatewayReply;

/// <param name="Current">The version of the register. 0: it is absent.</param>
public sealed record VersionMismatch(string Key, ulong Current) : GatewayReply;

/// <param name="Key">The key or the prefix.</param>
public sealed record DeleteSuccess(string Key, long Count) : GatewayReply;

public sealed record Transacted(RegisterTransactionResult Result) : GatewayReply;

/// <summary>All readable changes of the subscribed keys at one revision.</summary>
/// <param name="Key">The key or the prefix of the subscription.</param>
/// <param name="IsReset">
/// True: the changes are all subscribed keys that exist, and replace what the subscriber has. An unreadable key has its last readable
/// value, and is left out only if the subscriber has got none.
/// </param>
/// <param name="Changes">Empty only in a reset.</param>
public sealed record Changed<T>(string Key, ulong Revision, bool IsReset, IReadOnlyList<Change<T>> Changes) : GatewayReply
{
    private readonly Uncompared<WatchPosition?> position;

    /// <inheritdoc cref="Change{T}.Position"/>
    public WatchPosition Position { get => position.Value ?? WatchPosition.EndOf(Revision); init => position = new(value); }
}
