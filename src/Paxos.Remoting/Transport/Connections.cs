using System.Net.Sockets;
using Akka.Actor;

namespace Paxos.Remoting;

/// <summary>How a process tests connections. A simulation has its own.</summary>
/// <param name="Time">Measures the pauses between tests.</param>
/// <param name="TestAsync">Tests within a timeout whether an address accepts connections.</param>
internal sealed record Connections(TimeProvider Time, Func<Address, TimeSpan, Task<SocketError>> TestAsync)
{
    public static readonly Connections Real = new(TimeProvider.System, ConnectionTest.RunAsync);
}
