using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;

namespace Paxos.Actors.Tests.Remoting;

/// <summary>An actor system behind a <see cref="Front"/>. It records its messages and the events of its connections.</summary>
internal sealed class FrontedParty : IAsyncDisposable
{
    // No timeout may end a connection that a spec holds back.
    private const string Patient = """
        akka.remote { handshake-timeout = 10m, dot-netty.tcp.connection-timeout = 10m }
        paxos.tls.handshake-timeout = 10m
        """;

    private readonly Party party;
    private readonly Front front;
    private readonly ConcurrentQueue<object> heard = [];

    public FrontedParty(Front front, string settings = "")
    {
        this.front = front;
        party = new Party($"{settings}\n{Patient}\nakka.remote.dot-netty.tcp {{ port = {Port}, public-port = {front.Port} }}");
        party.Start("echo", message => message);
        var inbox = party.Start("inbox", message =>
        {
            heard.Enqueue(message);
            return null;
        });
        System.EventStream.Subscribe(inbox, typeof(RemotingLifecycleEvent));
    }

    /// <summary>The port at which the system really listens.</summary>
    public int Port { get; } = FreePorts.Take(1)[0];

    public IReadOnlyList<object> Heard => [.. heard];

    public int Arrivals => heard.Count(message => message is AssociatedEvent { IsInbound: true });

    public int Ends => heard.Count(message => message is DisassociatedEvent);

    private ExtendedActorSystem System => (ExtendedActorSystem)party.System;

    // The actors of the transport have no names.
    private IEnumerable<IActorRef> TransportActors =>
        ((ActorRefWithCell)System.SystemGuardian).Children.Where(child => child.Path.Name.StartsWith('$'));

    /// <summary>Sends a message that gets no answer, so the other system opens no connection for it.</summary>
    public void Tell(FrontedParty other, object message) => Select(other, "inbox").Tell(message, ActorRefs.NoSender);

    public ActorSelection EchoOf(FrontedParty other) => Select(other, "echo");

    /// <summary>Sends until a connection from this system waits at the other system's front.</summary>
    public async Task<Front.Line> CallAsync(FrontedParty other)
    {
        var before = other.front.Lines.Count;
        await SendUntilAsync(other, "call", () => other.front.Lines.Count > before);
        return other.front.Lines[before];
    }

    public Task ReachAsync(FrontedParty other, string message) => SendUntilAsync(other, message, () => other.heard.Contains(message));

    /// <summary>Makes Akka.Remote stop its writer. It refuses the other process from then on only if this is a quarantine.</summary>
    /// <remarks>
    /// Waits until Akka.Remote has forgotten the writer. A message before that starts a new writer, which Akka.Remote forgets in place of
    /// the old one. The next message would then open a further connection.
    /// </remarks>
    public async Task GiveUpAsync(FrontedParty other, bool quarantines)
    {
        var manager = (ActorRefWithCell)((ActorRefWithCell)System.SystemGuardian).Children.Single(
            child => child.Path.Name == "endpointManager");
        var writers = manager.Children.Where(child => child.Path.Name.StartsWith("reliableEndpointWriter", StringComparison.Ordinal));
        var writer = Assert.Single(writers);
        ((IRemoteActorRefProvider)System.Provider).Quarantine(
            other.party.Address, quarantines ? AddressUidExtension.Uid(other.System) : null);
        await Eventually.HoldsAsync(() => !manager.Children.Contains(writer), () => "the writer does not stop");
        // The manager gets Terminated while it removes the child, so later messages queue behind that.
        await manager.Ask<ActorIdentity>(new Identify(null), Eventually.Bound);
    }

    /// <summary>Leaves it to the spec to end the connections whose writer has stopped.</summary>
    public void KeepAbandonedConnections()
    {
        foreach (var actor in TransportActors)
            System.EventStream.Unsubscribe(actor, typeof(DeadLetter));
    }

    /// <summary>Waits until the actors of the transport have handled the events so far.</summary>
    public Task SettleAsync() =>
        Task.WhenAll(TransportActors.Select(actor => actor.Ask<ActorIdentity>(new Identify(null), Eventually.Bound)));

    public ValueTask DisposeAsync() => party.DisposeAsync();

    private ActorSelection Select(FrontedParty other, string name) => System.ActorSelection($"{other.party.Address}/user/{name}");

    private Task SendUntilAsync(FrontedParty other, string message, Func<bool> isDone) => Eventually.HoldsAsync(
        () =>
        {
            if (isDone())
                return true;
            Tell(other, message);
            return false;
        },
        () => $"\"{message}\" has no effect");
}
