using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace Paxos.Node.Hosting;

/// <summary>
/// Takes the place of two serializers of Akka that a node does not need. With the one for JSON, another system could create objects of any
/// type here. With the one for system messages, it could suspend actors, because untrusted-mode does not prevent that.
/// </summary>
/// <param name="settings">The section of akka.actor.serialization-settings, with the id of the serializer.</param>
internal sealed class NoSerializer(ExtendedActorSystem system, Config settings) : Serializer(system)
{
    public override int Identifier { get; } = settings.GetInt("id");

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj) =>
        throw new SerializationException($"A node does not send {obj.GetType()}, because it has no serializer for that type.");

    public override object FromBinary(byte[] bytes, Type type) => Refused.Instance;

    // In untrusted-mode, Akka.Remote drops such messages. An exception would end the connection.
    private sealed class Refused : IPossiblyHarmful
    {
        public static readonly Refused Instance = new();
    }
}
