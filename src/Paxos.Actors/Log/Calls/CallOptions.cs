using Paxos.Actors.Platforms;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>What a caller knows about the copies of its command.</summary>
internal readonly record struct CallOptions
{
    /// <summary>The caller may have sent the same call through another node within this time before now. 0: it has not.</summary>
    public ulong RepeatedWithinMs { get; init; }

    /// <summary>
    /// The time, by <see cref="Platform.NowMs"/>, after which the caller may retry through another node. That retry can overtake this
    /// call. Null: the caller has given no such time.
    /// </summary>
    public long? FreshUntilMs { get; init; }

    /// <summary>See <see cref="Command.Revoke"/>. 0: the command cannot be revoked.</summary>
    public ulong Generation { get; init; }

    /// <summary>A member proposes the command only under these <see cref="LogRules"/> or later ones. 0: under any.</summary>
    public ulong NeededRules { get; init; }

    /// <summary>The command only extends a deadline. It may be applied more than once, and must not wait for a single member.</summary>
    public bool IsRenewal { get; init; }

    /// <summary>Returns the period in which the log may have applied another copy of this call. 0: there is no other copy yet.</summary>
    /// <param name="timeout">How long the call may still be queued. The period must last until the log applies the call.</param>
    public ulong LookBackMs(Platform platform, TimeSpan timeout)
    {
        var lateMs = FreshUntilMs is { } untilMs ? (ulong)Math.Max(0, platform.NowMs - untilMs) : 0;
        return Math.Max(RepeatedWithinMs, lateMs) is > 0 and var ms ? ms + (ulong)timeout.TotalMilliseconds : 0;
    }
}

/// <summary>The log of a state machine, or all logs of the registers.</summary>
internal interface IRevocable
{
    /// <summary>Applies a <see cref="Command.Revoke"/>, and returns its result.</summary>
    /// <exception cref="ArgumentException">The member does not host the state machine.</exception>
    Task<ulong> RevokeAsync(ulong generation, CancellationToken ct);
}

/// <summary>The command was not applied, and never will be, because its <see cref="CallOptions.Generation"/> is revoked.</summary>
internal sealed class RevokedException(ulong through) : Exception($"The commands of the generations up to {through} are revoked.")
{
    public ulong Through => through;
}
