using Akka.Actor;

namespace Paxos.Actors.Registers;

/// <summary>The options of a watch.</summary>
public readonly record struct WatchOptions
{
    /// <summary>
    /// How fresh a reset is. With <see cref="Consistency.Local"/>, it has the node's own copy. That needs no quorum, and may be very old.
    /// </summary>
    public Consistency Consistency { get; init; }

    /// <summary>Gets each value that the watch skips because the codec refuses it. A watch of bytes never calls it.</summary>
    /// <remarks>It runs in order with the events. If it throws, the watch ends with that exception.</remarks>
    public Action<UnreadableValue>? OnUnreadable { get; init; }
}

/// <summary>A value that a watch has skipped, because the codec refuses it.</summary>
/// <param name="Key">The key of the register, or the topic of the notification.</param>
/// <param name="Version">The version of the register, or the index of the notification.</param>
/// <param name="Cause">The exception of the codec.</param>
public sealed record UnreadableValue(string Key, ulong Version, Exception Cause) : INoSerializationVerificationNeeded;
