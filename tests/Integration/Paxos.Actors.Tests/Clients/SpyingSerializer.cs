using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Serialization;
using Paxos.Actors.Wire;

namespace Paxos.Actors.Tests;

/// <summary>Wraps our serializer, and records how many calls each message has.</summary>
public sealed class SpyingSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    // With serialize-messages, each call would be counted again inside its actor system.
    public const string Settings = """
        akka.actor.serializers.paxos = "Paxos.Actors.Tests.SpyingSerializer, Paxos.Actors.Tests"
        akka.actor.serialize-messages = off
        """;

    private static readonly ConditionalWeakTable<ActorSystem, Seen> All = [];

    private readonly PaxosSerializer inner = new(system);
    private readonly Seen seen = Of(system);

    public override int Identifier => 19901;

    public static Seen Of(ActorSystem system) => All.GetOrCreateValue(system);

    public override string Manifest(object o) => inner.Manifest(o);

    public override byte[] ToBinary(object obj)
    {
        if (obj is Calls { Content.Items.Count: > 0 } calls)
            seen.Sent.Enqueue(calls.Content.Items.Count);
        return inner.ToBinary(obj);
    }

    public override object FromBinary(byte[] bytes, string manifest)
    {
        var message = inner.FromBinary(bytes, manifest);
        if (message is Calls { Content.Items.Count: > 0 } calls)
            seen.Got.Enqueue(calls.Content.Items.Count);
        return message;
    }

    public sealed class Seen
    {
        public ConcurrentQueue<int> Sent { get; } = [];

        public ConcurrentQueue<int> Got { get; } = [];
    }
}
