namespace Paxos.Protocol.Log;

/// <summary>
/// Settings on which the results of commands depend. The leader writes its values into the log, and they apply from that entry on.
/// </summary>
internal sealed record LogSettings
{
    public static readonly LogSettings Default = new();

    /// <summary>A session expires after this much log time without a command, unless its client asks for another timeout.</summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>How far a command's sequence number may be above the last acknowledged one.</summary>
    public int SessionMaxInFlight { get; init; } = 20_000;

    /// <summary>
    /// How long a result is kept after the last use of its idempotency key, in the log's time. An idle log may keep it a little longer.
    /// </summary>
    public TimeSpan IdempotencyKeep { get; init; } = TimeSpan.FromHours(1);

    /// <summary>
    /// The maximum number of idempotency keys with results. Beyond it, the log drops the oldest results. From log rules 5 on, the default
    /// value means that only <see cref="IdempotencyMaxBytes"/> applies.
    /// </summary>
    public int IdempotencyMax { get; init; } = 100_000;

    /// <summary>
    /// The maximum memory of the idempotency keys and their results, in bytes. Beyond it, the log drops the oldest results. The
    /// leader's value applies.
    /// </summary>
    public int IdempotencyMaxBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// The maximum size of the results that all sessions keep, in bytes. Beyond it, a repeated command with a large result ends as unknown.
    /// The leader's value applies.
    /// </summary>
    public int SessionResultsBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>The nodes compare their running digests after every slot that is a multiple of this number.</summary>
    public int DigestInterval { get; init; } = 1000;

    /// <summary>
    /// The maximum calls of <see cref="IStateMachine.OnTime"/> in one slot, so that a million deadlines at once do not stop the log.
    /// </summary>
    public int DueMaxPerSlot { get; init; } = 1000;

    internal ulong SessionTimeoutMs => (ulong)SessionTimeout.TotalMilliseconds;

    internal ulong IdempotencyKeepMs => (ulong)IdempotencyKeep.TotalMilliseconds;
}
