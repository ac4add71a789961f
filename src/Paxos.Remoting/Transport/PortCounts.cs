using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;

namespace Paxos.Remoting;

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

/// <summary>The limits of the port for other systems. The reference.conf of Paxos.Actors documents them in paxos.limits.nodes.</summary>
internal sealed class PortLimits(Config all)
{
    public const string Path = "paxos.limits.nodes";

    public int MaxConnections { get; } = new TransportReader(all).Number($"{Path}.max-connections", 1000);

    public int MaxConnectionsPerAddress { get; } = new TransportReader(all).Number($"{Path}.max-connections-per-address", 200);

    public int MaxHandshakes { get; } = new TransportReader(all).Number($"{Path}.max-handshakes", 100);
}

/// <summary>How a process tests connections. A simulation has its own.</summary>
/// <param name="Time">Measures the pauses between tests.</param>
/// <param name="TestAsync">Tests within a timeout whether an address accepts connections.</param>
internal sealed record Connections(TimeProvider Time, Func<Address, TimeSpan, Task<SocketError>> TestAsync)
{
    public static readonly Connections Real = new(TimeProvider.System, ConnectionTest.RunAsync);

    /// <summary>Returns how a system asks who has an address. Null: its transport cannot ask.</summary>
    public Func<ActorSystem, Func<Address, TimeSpan, Task<AddressAnswer>>?> QueryOf { get; init; } =
        system => AddressQuery.Of(system) is { } query ? query.AskAsync : null;

    /// <summary>Closes the connections that a system has opened to an address. Returns false if there are none.</summary>
    public Func<ActorSystem, Address, bool> TryClose { get; init; } =
        (system, address) => AddressQuery.Of(system)?.TryClose(address) == true;
}
