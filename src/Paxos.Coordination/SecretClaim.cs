using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Protocol.Leases;

namespace Paxos.Coordination;

/// <summary>
/// The claim of a caller in another process, who proves it with a secret. Each method serves one request and keeps nothing, so any node
/// can serve the next one. Nothing renews the claim between the requests.
/// </summary>
/// <remarks>
/// Invariant: a ticket is renewed or released only after the log has shown that it belongs to the secret's owner. A ticket never changes
/// its owner, so a late command ends no other claim. All commands exist under the oldest log rules.
/// </remarks>
internal sealed class SecretClaim
{
    private const int HalfBytes = SHA256.HashSizeInBytes / 2;

    private readonly LeaseKeeper keeper;
    private readonly string name;

    // The owner is public. The number of the process is not, and it names the topic that tells of a grant.
    private readonly string owner;
    private readonly UInt128 process;

    /// <param name="name">The name in the state machine.</param>
    /// <param name="label">Begins the name of the owner, so that people can recognize it.</param>
    public SecretClaim(LeaseKeeper keeper, string name, string label, string secret)
    {
        var digest = SHA256.HashData(Encoding.UTF8.GetBytes(secret));
        (this.keeper, this.name) = (keeper, name);
        owner = $"{label}/{Convert.ToHexStringLower(digest, 0, HalfBytes)}";
        process = BinaryPrimitives.ReadUInt128BigEndian(digest.AsSpan(HalfBytes));
    }

    public bool Owns(LeaseState state) => state.Owner == owner;

    /// <summary>Asks for the lease. If the claim exists, this renews it.</summary>
    public async Task<LeaseAnswer> AcquireAsync(ulong timeoutMs, bool waits, CancellationToken ct)
    {
        var command = new LeaseCommand.Acquire(name, owner, process, timeoutMs, waits, Note: "");
        return LeaseAnswer.Decode(await keeper.Calls.ApplyAsync(command.Encode(), null, ct).ConfigureAwait(false));
    }

    /// <summary>Waits until a ticket in the queue gets the lease, and returns its token. 0: the ticket has ended.</summary>
    public async Task<ulong> WaitAsync(ulong ticket, CancellationToken ct)
    {
        await foreach (var @event in keeper.WatchTopicAsync(LeaseMachine.TopicOf(process), isInternal: true, ct).ConfigureAwait(false))
        {
            var state = @event.Kind == TopicEventKind.Notification ? TicketState.Decode(@event.Notification)[0] : default;
            if (state.Ticket == ticket)
                return state.Token;
            if (@event.Kind == TopicEventKind.Reset && await ReadAsync(ct).ConfigureAwait(false) is var holder && holder.Ticket == ticket)
                return holder.Token;
        }
        throw new NotAppliedException(NotAppliedReason.NotMember, "This node is stopping.");
    }

    /// <summary>Renews the lease, and returns its token. 0: this claim does not hold the lease with that ticket.</summary>
    public async Task<ulong> RenewAsync(ulong ticket, CancellationToken ct)
    {
        if (await ReadAsync(ct).ConfigureAwait(false) is var holder && (holder.Ticket != ticket || !Owns(holder)))
            return 0;
        var renewal = keeper.Calls.ApplyAsync(new LeaseCommand.Renew([ticket]).Encode(), null, ct, new CallOptions { IsRenewal = true });
        return TicketState.Decode(await renewal.ConfigureAwait(false))[0].Token;
    }

    /// <summary>Gives up the lease, or the place in its queue. Returns false if this claim has no such ticket.</summary>
    public async Task<bool> ReleaseAsync(ulong ticket, CancellationToken ct)
    {
        var holder = await ReadAsync(ct).ConfigureAwait(false);
        // Only a repeated request tells the ticket of a waiting owner. It renews the claim, or makes one that expires at once. During a
        // grace period there is no holder, and only a request that waits gets an answer.
        var isOwn = holder.Ticket == ticket
            ? Owns(holder)
            : holder.Waiting > 0 && (await AcquireAsync(timeoutMs: 1, waits: holder.Token == 0, ct).ConfigureAwait(false)).Ticket == ticket;
        if (isOwn)
            await keeper.Calls.ApplyAsync(new LeaseCommand.Release(ticket).Encode(), null, ct).ConfigureAwait(false);
        return isOwn;
    }

    private async Task<LeaseState> ReadAsync(CancellationToken ct) =>
        LeaseState.Decode(await keeper.Calls.QueryAsync(LeaseMachine.Question(name), isLocal: false, ct).ConfigureAwait(false));
}
