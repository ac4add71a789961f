using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.AkkaCluster.Nodes;

/// <summary>A transport of Akka.Remote over <see cref="Wires"/>.</summary>
internal sealed class VirtualTransport : Transport
{
    private readonly Wires wires;

    public VirtualTransport(ActorSystem system, Config config)
    {
        (System, Config, SchemeIdentifier) = (system, config, "tcp");
        MaximumPayloadBytes = system.Settings.Config.GetByteSize("akka.remote.dot-netty.tcp.maximum-frame-size")!.Value;
        (Owner, var shared) = RealRemoting.Of(system);
        (wires, Address) = (shared.Wires, new Address(SchemeIdentifier, system.Name, Owner.Name, VirtualSystem.Port));
    }

    public VirtualSystem Owner { get; }

    public Address Address { get; }

    public TaskCompletionSource<IAssociationEventListener> Listener { get; } = new();

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        wires.Listen(this);
        return Task.FromResult((Address, Listener));
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override Task<AssociationHandle> Associate(Address remoteAddress) => wires.ConnectAsync(this, remoteAddress);

    public override Task<bool> Shutdown()
    {
        wires.OnLeft(Owner, isNoticed: !Owner.Process.IsDead);
        return Task.FromResult(true);
    }
}
