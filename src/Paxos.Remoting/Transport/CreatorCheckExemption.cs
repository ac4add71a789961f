using Akka.Actor;
using Akka.Remote.Transport;
using Akka.Serialization;

namespace Paxos.Remoting;

/// <summary>
/// Lets the actors of Akka.Remote's connections pass the check of <c>akka.actor.serialize-creators</c>. Akka does not mark their props as
/// local, so no connection would open. The check discards the copy that it makes.
/// </summary>
internal sealed class CreatorCheckExemption(ExtendedActorSystem system) : Serializer(system)
{
    public override int Identifier => 19909;

    public override bool IncludeManifest => false;

    public static void InstallIfNeeded(ExtendedActorSystem system)
    {
        var actor = typeof(AssociationHandle).Assembly.GetType("Akka.Remote.Transport.ProtocolStateActor");
        if (!system.Settings.SerializeAllCreators || actor is null)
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
