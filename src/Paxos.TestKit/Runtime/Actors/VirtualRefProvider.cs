using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Dispatch.SysMsg;
using Akka.Event;
using Akka.Serialization;

namespace Paxos.TestKit.Runtime;

/// <summary>
/// Stands in for Akka.Remote, which needs real threads. It gives the actor system an address, and sends messages for other addresses
/// through the simulated network.
/// </summary>
internal sealed class VirtualRefProvider(string systemName, Settings settings, EventStream eventStream) : IActorRefProvider
{
    private readonly LocalActorRefProvider local = new(systemName, settings, eventStream);
    private readonly VirtualSystem owner = VirtualSystem.Starting;

    public Address DefaultAddress => field ??= new Address("akka.tcp", systemName, owner.Name, VirtualSystem.Port);

    public Information SerializationInformation { get; private set; } = null!;

    public IInternalActorRef RootGuardian => local.RootGuardian;

    public LocalActorRef Guardian => local.Guardian;

    public LocalActorRef SystemGuardian => local.SystemGuardian;

    public IActorRef DeadLetters => local.DeadLetters;

    public IActorRef IgnoreRef => local.IgnoreRef;

    public ActorPath RootPath => local.RootPath;

    public Settings Settings => local.Settings;

    public Deployer Deployer => local.Deployer;

    public IInternalActorRef TempContainer => local.TempContainer;

    public Task TerminationTask => local.TerminationTask;

    public void Init(ActorSystemImpl system)
    {
        SerializationInformation = new Information(DefaultAddress, system);
        local.Init(system);
    }

    public ActorPath TempPath() => local.TempPath();

    public void RegisterTempActor(IInternalActorRef actorRef, ActorPath path) => local.RegisterTempActor(actorRef, path);

    public void UnregisterTempActor(ActorPath path) => local.UnregisterTempActor(path);

    public FutureActorRef<T> CreateFutureRef<T>(TaskCompletionSource<T> tcs) => local.CreateFutureRef(tcs);

    public IInternalActorRef ActorOf(
        ActorSystemImpl system, Props props, IInternalActorRef supervisor, ActorPath path, bool systemService, Deploy deploy, bool lookupDeploy, bool async)
    {
        if (props.Type.FullName == "Akka.TestKit.Internal.InternalTestActor")
            throw SimulationException.OfAkkaTestKit();
        // A materializer blocks until its supervisor has started.
        async &= props.Type != typeof(Akka.Streams.Implementation.StreamSupervisor);
        return local.ActorOf(system, props, supervisor, path, systemService, deploy, lookupDeploy, async);
    }

    public Address GetExternalAddressFor(Address address) => address == RootPath.Address ? address : DefaultAddress;

    public IActorRef RootGuardianAt(Address address) => IsOwn(address) ? RootGuardian : new RemoteRef(this, new RootActorPath(address));

    public IActorRef ResolveActorRef(string path) => ActorPath.TryParse(path, out var parsed) ? ResolveActorRef(parsed) : DeadLetters;

    public IActorRef ResolveActorRef(ActorPath actorPath)
    {
        if (!IsOwn(actorPath.Address))
            return new RemoteRef(this, actorPath);
        var found = RootGuardian.GetChild(actorPath.Elements);
        // A message for an earlier actor of this name must not reach the current one.
        return found.IsNobody() || (actorPath.Uid != ActorCell.UndefinedUid && actorPath.Uid != found.Path.Uid) ? DeadLetters : found;
    }

    private bool IsOwn(Address address) => address == RootPath.Address || address == DefaultAddress;

    private sealed class RemoteRef(VirtualRefProvider provider, ActorPath path) : MinimalActorRef
    {
        public override ActorPath Path => path;

        public override IActorRefProvider Provider => provider;

        public override bool IsLocal => false;

        public override void SendSystemMessage(ISystemMessage message) => provider.owner.Process.Loop.Fail(new SimulationException(
            $"{provider.owner.Name} has sent {message.GetType().Name} to {path}. The simulation cannot watch or stop an actor of another node."));

        protected override void TellInternal(object message, IActorRef sender) => provider.owner.Network.Send(provider.owner, path, message, sender);
    }
}
