using Akka.Actor;
using Akka.Remote.Transport;
using Akka.Serialization;

namespace Paxos.Remoting.Sockets;

/// <summary>
/// Lets the actors of Akka.Remote's connections pass the check of <c>akka.actor.serialize-creators</c>. Akka does not mark their props as
/// local, so no connection would open. The check discards the copy that it makes.
/// </summary>
internal sealed class CreatorCheckExemption(ExtendedActorSystem system) : Serializer(system)
{
    // This type is internal to Akka.Remote. If Akka renames it, AkkaSwitchesSpec fails.
    private const string ConnectionActor = "Akka.Remote.Transport.ProtocolStateActor";

    public override int Identifier => 19909;

    public override bool IncludeManifest => false;

    public static void InstallIfNeeded(ExtendedActorSystem system)
    {
        if (!system.Settings.SerializeAllCreators || typeof(AssociationHandle).Assembly.GetType(ConnectionActor) is not { } actor)
            return;
        // The other arguments, such as an Address, also occur in real messages.
        var bindings = actor.GetConstructors().SelectMany(each => each.GetParameters(), (_, argument) => argument.ParameterType)
            .Where(type => type.Assembly == actor.Assembly || type == typeof(TaskCompletionSource<AssociationHandle>))
            .Select(type => $"\"{type.AssemblyQualifiedName}\" = paxos-creator-check");
        system.Settings.InjectTopLevelFallback($$"""
            akka.actor.serializers.paxos-creator-check = "{{typeof(CreatorCheckExemption)}}, Paxos.Remoting"
            akka.actor.serialization-bindings {
              {{string.Join('\n', bindings.Distinct())}}
            }
            """);
    }

    public override byte[] ToBinary(object obj) => [];

    public override object FromBinary(byte[] bytes, Type? type) => Akka.NotUsed.Instance;
}
