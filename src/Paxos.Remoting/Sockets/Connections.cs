using System.Net.Sockets;
using Akka.Actor;

namespace Paxos.Remoting.Sockets;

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
