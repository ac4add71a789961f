using System.Net.Sockets;

namespace Paxos.Remoting.Sockets;

internal enum LinkFinding
{
    Unreachable,

    /// <summary>The address accepts connections, but stays silent, or leads to the wrong system. Akka.Remote must not connect.</summary>
    Unusable,

    /// <summary>The address has closed the connection: a proxy without its node, or a node of another version or transport.</summary>
    Doubtful,

    Usable,
}

/// <param name="Problem">For the operator. Null: no reason is known.</param>
internal readonly record struct LinkResult(LinkFinding Finding, string? Problem = null)
{
    public static LinkResult Of(SocketError error) =>
        error == SocketError.Success ? new(LinkFinding.Usable) : new(LinkFinding.Unreachable, new SocketException((int)error).Message);
}

/// <summary>How a closed <see cref="PeerLink"/> tests its address.</summary>
/// <param name="MaxInterval">The next test begins after this time, even during a pause or another test.</param>
internal sealed record LinkTest(Func<PeerLink, TimeSpan, Task<LinkResult>> RunAsync, TimeSpan MaxInterval);
