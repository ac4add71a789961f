namespace Paxos.Protocol.Log;

/// <summary>The limits and timeouts of a node's client.</summary>
internal sealed record LogClientOptions
{
    public static readonly LogClientOptions Default = new();

    /// <summary>
    /// The maximum number of commands that wait. Reads have their own limit of the same size. Further calls are refused as overloaded.
    /// </summary>
    public int MaxPending { get; init; } = 10_000;

    /// <summary>The maximum size of the commands that wait, in bytes. Further commands are refused as overloaded.</summary>
    public long MaxPendingBytes { get; init; } = 64L * 1024 * 1024;

    public int SubmitCommands { get; init; } = 1024;

    /// <summary>The maximum size of the commands in one <see cref="Submit"/>, in bytes. A larger command is sent alone.</summary>
    public int SubmitBytes { get; init; } = 256 * 1024;

    /// <summary>
    /// How long the client waits for an answer before it repeats a message. The time doubles with each copy, up to 16 times this value.
    /// </summary>
    public TimeSpan RetryAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a session is kept alive after the client's last call.</summary>
    public TimeSpan KeepAliveFor { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// The log ends a session after this much log time without a command, at most a day. Null: <see cref="LogSettings.SessionTimeout"/>.
    /// </summary>
    public TimeSpan? SessionTimeout { get; init; }

    internal ulong RetryAfterMs => (ulong)RetryAfter.TotalMilliseconds;

    internal ulong? SessionTimeoutMs => (ulong?)SessionTimeout?.TotalMilliseconds;
}
