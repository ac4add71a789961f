using System.Runtime.CompilerServices;
using Akka.Actor;
using Paxos.Actors;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;

namespace Paxos.Coordination.Messaging;

/// <summary>
/// Asks a <see cref="CoordinationGateway"/> to hold something for an actor. The holder gets <see cref="Granted"/> and
/// <see cref="GrantLost"/> in turns, because the gateway asks again after each loss. Another sender gets one <see cref="Granted"/> or
/// <see cref="RequestFailed"/>. An Ask returns the grant or throws, and an Ask that times out or is canceled withdraws its request.
/// </summary>
/// <remarks>
/// The request ends with a <see cref="Release"/>, when the holder stops, or with a <see cref="RequestFailed"/> to the holder. If the holder
/// asks again, for example after a restart by its supervisor, it keeps its grant or its place in the queue. A holder that keeps asking
/// within 250 ms of <see cref="Granted"/> probably fails at each grant. Its answers come with growing pauses, and after about six seconds
/// it loses its lock or leadership, and queues again.
/// </remarks>
/// <param name="Holder">An actor of the gateway's actor system. It must not be the temporary sender of an Ask.</param>
public abstract record HoldRequest(string Name, IActorRef Holder, object? Request) : GatewayRequest(Request)
{
    /// <summary>For how long the grant outlasts a process that has died or is cut off.</summary>
    public LockOptions Options { get; init; } = new();

    /// <summary>Requests of one kind, name and holder ask for the same thing.</summary>
    internal virtual Type Kind => GetType();

    internal abstract Task<IHeldLock> AcquireAsync(IPaxos paxos, CancellationToken ct);

    /// <summary>Applies this request to what an earlier one of its kind has acquired.</summary>
    internal virtual void Update(IHeldLock held)
    {
    }
}

/// <summary>Waits for the <see cref="ILock"/> with this name.</summary>
public sealed record AcquireLock(string Name, IActorRef Holder, object? Request = null) : HoldRequest(Name, Holder, Request)
{
    internal override Task<IHeldLock> AcquireAsync(IPaxos paxos, CancellationToken ct) => paxos.Lock(Name, Options).AcquireAsync(ct);
}

/// <summary>Makes the holder a candidate of the <see cref="IElection"/> with this name. It leads while it has the grant.</summary>
/// <param name="Value">Tells the others who leads. If the holder asks again, a new value applies after its next loss.</param>
public sealed record Campaign(string Name, string Value, IActorRef Holder, object? Request = null) : HoldRequest(Name, Holder, Request)
{
    internal override async Task<IHeldLock> AcquireAsync(IPaxos paxos, CancellationToken ct) =>
        await paxos.Election(Name, Options).CampaignAsync(Value, ct).ConfigureAwait(false);
}

/// <summary>
/// Writes a register that ends with its holder, and writes it again if its session ends or it is deleted. It excludes no other writer.
/// </summary>
/// <param name="Name">The key.</param>
/// <param name="Value">If the holder asks again with another value, the gateway writes the newest value in the background.</param>
public sealed record PutEphemeral<T>(string Name, T Value, IActorRef Holder, object? Request = null) : HoldRequest(Name, Holder, Request)
{
    /// <inheritdoc cref="Get{T}.Codec"/>
    public ICodec<T>? Codec { get; init; }

    internal override Type Kind => typeof(EphemeralKey);

    internal override Task<IHeldLock> AcquireAsync(IPaxos paxos, CancellationToken ct) =>
        EphemeralKey.CreateAsync(paxos.Registers, Name, Encode(), Options.Timeout, ct);

    internal override void Update(IHeldLock held) => ((EphemeralKey)held).Change(Encode);

    private byte[] Encode() => Codecs.ForMessage(this, Name, Codec).Encode(Value).ToArray();
}

/// <summary>Ends the holder's requests with this name: it releases a lock, resigns from an election, and deletes a key.</summary>
/// <remarks>
/// The release takes effect when the holder's earlier calls to this gateway have ended or are revoked, but at the latest after
/// <see cref="LockOptions.Timeout"/>. The same holds if the holder stops. The holder's calls are those that it has sent or created, also
/// for an Ask, and all writes of registers with the grant's fencing token.
/// </remarks>
public sealed record Release(string Name, IActorRef Holder, object? Request = null) : GatewayRequest(Request);

/// <summary>Subscribes to <see cref="CurrentLeader"/>. An <see cref="Unsubscribe"/> with the election's name ends that.</summary>
public sealed record SubscribeLeader(string Name, IActorRef Subscriber, object? Request = null) : GatewaySubscription(Subscriber, Request)
{
    internal override (string? Machine, string Key) Target => (null, Name);

    internal override async IAsyncEnumerable<GatewayReply> WatchAsync(
        IPaxos paxos, Action<Action> inOrder, [EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (var leader in paxos.Election(Name).ObserveAsync(ct).ConfigureAwait(false))
            yield return new CurrentLeader(Name, leader);
    }
}

/// <summary>The holder has the lock, leads, or has its key.</summary>
/// <param name="Token">The fencing token of a lock or a leadership. A key has none, so its token is 0.</param>
public sealed record Granted(string Name, ulong Token) : GatewayReply
{
    /// <summary>
    /// False once the grant has ended, even while <see cref="GrantLost"/> waits in the mailbox. The process can pause after this check, so
    /// fence each write with <see cref="Token"/>. A grant that a spec has created itself is always held.
    /// </summary>
    public bool IsHeld => Check?.Invoke() ?? true;

    internal Func<bool>? Check { get; init; }
}

/// <summary>The grant with this token has ended without a <see cref="Release"/>. The holder must stop its work.</summary>
public sealed record GrantLost(string Name, ulong Token) : GatewayReply;

/// <summary>No further message of the released requests follows. The cluster learns of the release in the background.</summary>
public sealed record Released(string Name) : GatewayReply;

/// <summary>The current leader of an election. A subscriber gets it at first, and after each change.</summary>
/// <param name="Leader">It is null while nobody leads.</param>
public sealed record CurrentLeader(string Name, ElectedLeader? Leader) : GatewayReply;
