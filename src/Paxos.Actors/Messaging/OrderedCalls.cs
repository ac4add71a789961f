using System.Runtime.CompilerServices;
using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Messaging;

/// <summary>
/// Runs the calls of one gateway. A command without an answer may still be on its way to the log, so it is revoked
/// (<see cref="Command.Revoke"/>) before the next call of its sender begins.
/// </summary>
/// <remarks>Invariant: a call begins only when no earlier command of its sender can be applied any more, in any group.</remarks>
internal sealed class OrderedCalls(IPaxos paxos)
{
    // A command is refused once for each revocation that overtakes it.
    private const int MaxAttempts = 10;

    // A gateway that replaces a stopped one must know its commands.
    private static readonly ConditionalWeakTable<IPaxos, SharedState> States = [];

    private readonly SharedState state = States.GetValue(paxos, static _ => new SharedState());
    private bool isStopped;

    /// <summary>Gives up all running calls.</summary>
    public void Stop()
    {
        lock (state.Gate)
            isStopped = true;
    }

    /// <summary>Runs a call. The sender's previous call must have ended.</summary>
    public async Task<GatewayReply> RunAsync(GatewayCall call, IActorRef sender)
    {
        // A local read may miss any earlier write, and must work without a quorum.
        if (!call.IsLocal)
            await RevokeGivenUpAsync(sender).ConfigureAwait(false);
        if (call.IsRead || call.LogOf(paxos) is not { } log)
            return await call.RunAsync(paxos, default).ConfigureAwait(false);
        for (var attempts = 0; attempts < MaxAttempts; attempts++)
        {
            if (await TryAsync(call, sender, log).ConfigureAwait(false) is { } reply)
                return reply;
        }
        throw new NotAppliedException(NotAppliedReason.Overloaded, "Calls of other senders keep timing out. Try again later.");
    }

    /// <summary>Revokes the sender's commands that have got no answer.</summary>
    /// <exception cref="NotAppliedException">The cluster has not confirmed the revocation.</exception>
    public async Task RevokeGivenUpAsync(IActorRef sender)
    {
        foreach (var earlier in GivenUpBy(sender))
        {
            await RevokeAsync(earlier).ConfigureAwait(false);
            End(sender, earlier);
        }
    }

    // Returns null if the command was refused because its generation is revoked.
    private async Task<GatewayReply?> TryAsync(GatewayCall call, IActorRef sender, IRevocable log)
    {
        var attempt = Begin(sender, call.MachineName, log);
        try
        {
            return await call.RunAsync(paxos, new CallOptions { Generation = attempt.Generation }).ConfigureAwait(false);
        }
        catch (RevokedException e)
        {
            lock (state.Gate)
                attempt.Known.RevokedInAny = Math.Max(attempt.Known.RevokedInAny, e.Through);
            return null;
        }
        catch (OutcomeUnknownException)
        {
            lock (state.Gate)
                attempt.IsUnknown = true;
            throw;
        }
        finally
        {
            if (!attempt.IsUnknown)
                End(sender, attempt);
        }
    }

    private async Task RevokeAsync(Attempt earlier)
    {
        var known = earlier.Known;
        lock (state.Gate)
        {
            if (known.RevokedInAll >= earlier.Generation)
                return;
        }
        ulong through;
        try
        {
            through = await earlier.Log.RevokeAsync(earlier.Generation, CancellationToken.None).ConfigureAwait(false);
        }
        // The member does not host the state machine, or refuses such commands of this app anyway.
        catch (Exception e) when (e is ArgumentException or NotAppliedException { Reason: NotAppliedReason.Forbidden })
        {
            return;
        }
        catch (PaxosException e)
        {
            throw NotBegun((e as NotAppliedException)?.Reason ?? NotAppliedReason.NoQuorum);
        }
        lock (state.Gate)
            (known.RevokedInAll, known.RevokedInAny) = (Math.Max(known.RevokedInAll, through), Math.Max(known.RevokedInAny, through));
        if (through < earlier.Generation)
            throw NotBegun(NotAppliedReason.Overloaded);
    }

    private static NotAppliedException NotBegun(NotAppliedReason reason) => new(
        reason,
        "The call was not sent. An earlier call of its sender got no answer, and the cluster has not yet confirmed that it cannot be "
        + "applied later. Check that enough nodes are up, and try again.");

    private Attempt[] GivenUpBy(IActorRef sender)
    {
        lock (state.Gate)
        {
            return state.Unsettled.TryGetValue(sender, out var attempts)
                ? [.. attempts.Where(attempt => attempt.IsUnknown || attempt.Gateway.isStopped)]
                : [];
        }
    }

    private Attempt Begin(IActorRef sender, string machine, IRevocable log)
    {
        lock (state.Gate)
        {
            if (isStopped)
                throw new NotAppliedException(NotAppliedReason.NoQuorum, "The gateway has stopped.");
            var known = state.ByMachine.GetValueOrDefault(machine) ?? (state.ByMachine[machine] = new KnownRevocations());
            var attempt = new Attempt(this, log, known, known.RevokedInAny + 1);
            state.Unsettled.GetOrCreateValue(sender).Add(attempt);
            return attempt;
        }
    }

    private void End(IActorRef sender, Attempt attempt)
    {
        lock (state.Gate)
        {
            if (state.Unsettled.TryGetValue(sender, out var attempts) && attempts.Remove(attempt) && attempts.Count == 0)
                state.Unsettled.Remove(sender);
        }
    }

    private sealed class SharedState
    {
        public Lock Gate { get; } = new();

        /// <summary>By <see cref="GatewayCall.MachineName"/>.</summary>
        public Dictionary<string, KnownRevocations> ByMachine { get; } = new(StringComparer.Ordinal);

        /// <summary>The commands that may still be applied. The keys are weak, because a sender may never call again.</summary>
        public ConditionalWeakTable<IActorRef, List<Attempt>> Unsettled { get; } = [];
    }

    /// <summary>The highest generations that are revoked in the groups of the registers, or in the group of one state machine.</summary>
    private sealed class KnownRevocations
    {
        public ulong RevokedInAny { get; set; }

        public ulong RevokedInAll { get; set; }
    }

    private sealed class Attempt(OrderedCalls gateway, IRevocable log, KnownRevocations known, ulong generation)
    {
        public OrderedCalls Gateway => gateway;

        public IRevocable Log => log;

        public KnownRevocations Known => known;

        public ulong Generation => generation;

        public bool IsUnknown { get; set; }
    }
}
