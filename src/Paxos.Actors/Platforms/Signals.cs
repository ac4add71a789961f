using Akka.Actor;

namespace Paxos.Actors.Platforms;

/// <summary>An actor tells itself to do its periodic work.</summary>
internal sealed record Tick : INoSerializationVerificationNeeded
{
    public static readonly Tick Instance = new();
}

/// <summary>An actor tells itself to drop what has been idle.</summary>
internal sealed record Sweep : INoSerializationVerificationNeeded
{
    public static readonly Sweep Instance = new();
}

/// <summary>An actor tells itself to send what it has gathered.</summary>
internal sealed record Flush : INoSerializationVerificationNeeded
{
    public static readonly Flush Instance = new();
}
