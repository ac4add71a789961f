using System.Net.Sockets;
using Akka.Actor;
using Akka.Remote;
using Paxos.Actors.Platforms;
using Paxos.Protocol;
using Paxos.Remoting;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Transport;

internal sealed record ProcessEnded(NodeId Node) : INoSerializationVerificationNeeded;

/// <summary>
/// Notices that a peer's process has ended, sooner than the failure detector does. When a connection ends, this actor tries to connect
/// again. If the machine refuses the connection, the process has ended.
/// </summary>
internal sealed class ProcessWatch(Func<Address, NodeId> nodeAt, IActorRef told) : UntypedActor
{
    // A process that ends may close its port long after its connections, so the test is repeated.
    private static readonly TimeSpan AskAfter = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan AskFor = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromMilliseconds(300);

    private readonly Connections connections = Platform.Of(Context.System).Connections;
    private readonly HashSet<NodeId> asked = [];

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case DisassociatedEvent { RemoteAddress: var address } when nodeAt(address) is var node && node != default && asked.Add(node):
                AskAsync(address, node).PipeTo(Self);
                break;
            case Answer(var node, var isRefused):
                asked.Remove(node);
                if (isRefused)
                    told.Tell(new ProcessEnded(node));
                break;
        }
    }

    private async Task<Answer> AskAsync(Address address, NodeId node)
    {
        var started = connections.Time.GetTimestamp();
        for (var pause = AskAfter; connections.Time.GetElapsedTime(started) < AskFor; pause *= 2)
        {
            await Task.Delay(pause, connections.Time).ConfigureAwait(false);
            if (await connections.TestAsync(address, ConnectTimeout).ConfigureAwait(false) == SocketError.ConnectionRefused)
                return new Answer(node, IsRefused: true);
        }
        return new Answer(node, IsRefused: false);
    }

    private sealed record Answer(NodeId Node, bool IsRefused) : INoSerializationVerificationNeeded;

    public static Props Props(Func<Address, NodeId> nodeAt, IActorRef told) =>
        LocalProps.Create(() => new ProcessWatch(nodeAt, told));
}
