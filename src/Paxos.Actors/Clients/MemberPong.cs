using Akka.Actor;
using Paxos.Actors.Wire;
using Lineage = Paxos.Protocol.Lineage;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>A serving member's answer to a ping.</summary>
internal sealed record MemberPong(Proto.Replies Content, Address Address, IActorRef Receptionist, TimeSpan HeardAt)
{
    /// <summary>The address to which the ping went. It may be another spelling of the member's own address.</summary>
    public Address Place { get; init; } = Address;

    /// <remarks>Only a pong that <see cref="ClusterChoice"/> has admitted is sure to have one.</remarks>
    public Lineage Lineage => FormationFormat.FromProto(Content.Lineage)!.Value;

    /// <summary>A restore under another name is a copy, such as staging, and does not replace its origin.</summary>
    public string Name => Content.Cluster;
}
