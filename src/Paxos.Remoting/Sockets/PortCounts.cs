using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;

namespace Paxos.Remoting.Sockets;

/// <summary>The open connections of each port of an actor system, and what its limits have refused. The metrics report them.</summary>
internal sealed class PortCounts
{
    /// <summary>The port for the other nodes and for apps.</summary>
    public const string Nodes = "nodes";
    public const string Http = "http";
    public const string ZooKeeper = "zookeeper";

    private static readonly ConditionalWeakTable<ActorSystem, PortCounts> Systems = [];

    private readonly ConcurrentDictionary<string, Func<int>> connections = [];
    private readonly ConcurrentDictionary<(string Port, string Limit), Refusals> refusals = [];

    public IEnumerable<(string Port, int Count)> Connections => connections.Select(port => (port.Key, port.Value()));

    public IEnumerable<(string Port, string Limit, long Count)> AllRefusals =>
        refusals.Select(each => (each.Key.Port, each.Key.Limit, each.Value.Count));

    public static PortCounts Of(ActorSystem system) => Systems.GetValue(system, _ => new PortCounts());

    /// <param name="limit">The name of the setting.</param>
    public Refusals RefusalsOf(string port, string limit) => refusals.GetOrAdd((port, limit), _ => new Refusals());

    public void Observe(string port, Func<int> count) => connections[port] = count;

    internal sealed class Refusals
    {
        private long count;

        public long Count => Interlocked.Read(ref count);

        public void Add() => Interlocked.Increment(ref count);
    }
}
