using System.Runtime.CompilerServices;
using Akka.Actor;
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

    private protected virtual RegisterOptions PutOptions => Options;

    internal override async Task<GatewayReply> RunAsync(IPaxos paxos, CallOptions options)
    {
        var bytes = Codecs.ForRegister(Codec).Encode(Value);
        var written = await RegistersOf(paxos, options).PutAsync(Key, bytes, PutOptions).ConfigureAwait(false);
        return written.Happened ? new PutSuccess(Key, written.Version) : new VersionMismatch(Key, written.Version);
    }
}

/// <summary>
/// Writes a register if it has this version. 0: it must be absent. The key keeps its deadline and session, unless the options give others.
/// </summary>
public sealed record CompareAndSet<T>(string Key, ulong Version, T Value, object? Request = null) : Put<T>(Key, Value, Request)
{
    private protected override RegisterOptions PutOptions => Options.Replacing(Version);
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

    /// <summary>The events begin after this position or revision. Null: they begin with a reset.</summary>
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
        var values = new SubscribedValues<T>(this, new RegisterDecoder<T>(paxos.Registers, Codec), Ordered(OnUnreadable, inOrder));
        var batches = paxos.Registers.WatchBatchesAsync(Key, IsPrefix, After, new WatchOptions { Consistency = Consistency }, ct);
        await foreach (var batch in batches.ConfigureAwait(false))
        {
            if (values.Next(batch) is { } changed)
                yield return changed;
        }
    }
}

public sealed record GetSuccess<T>(string Key, T Value, ulong Version) : GatewayReply;

public sealed record NotFound(string Key) : GatewayReply;

public sealed record PutSuccess(string Key, ulong Version) : GatewayReply;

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
    public WatchPosition Position { get => position.Value ?? Revision; init => position = new(value); }
}
