using System.Reflection;
using Akka.Cluster;
using Paxos.Actors;
using Paxos.Actors.Clients;
using Paxos.Protocol.MultiPaxos;
using Shop.Model;

namespace Shop;

/// <summary>Each name here is also the former name of a type in an imported namespace. Each member exists only in the other type.</summary>
public static class OtherMeanings
{
    public static object[] All() =>
        [MemberStatus.WeaklyUp, Missing.Value, NodeStatus.InStock, new NotAppliedException(Order: 1), new PaxosSettings().Shop, ITransport.Truck];
}
