using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Paxos.Remoting.Security;

namespace Paxos.Remoting.Sockets;

/// <summary>In the event stream: the connection of a bypass has ended, so its last messages may be lost.</summary>
internal sealed record BypassEnded(Address Peer) : INoSerializationVerificationNeeded;

/// <summary>Carries the messages of Paxos around a quarantine, through a second actor system that starts when it is needed.</summary>
/// <remarks>
/// A quarantine is between two actor systems, so the peer accepts a third one. The quarantine itself stays. The app therefore never hears
/// from an actor after its <c>Terminated</c>, while Paxos has only lost some messages.
/// </remarks>
/// <param name="target">The name of the actor that the links send to.</param>
internal sealed class QuarantineBypass(ExtendedActorSystem app, string target)
{
    // The second system only opens connections, but Akka.Remote must listen somewhere. A silent connection ends soon, so that a later
    // outage is not taken for a quarantine.
    private const string Overrides = """
        akka {
          extensions = []
          loggers = []
          loglevel = OFF
          stdout-loglevel = OFF
          actor { provider = remote, serialize-messages = off }
          scheduler.implementation = "Paxos.Remoting.SleepingScheduler, Paxos.Remoting"
          coordinated-shutdown { run-by-clr-shutdown-hook = off, run-by-actor-system-terminate = off, exit-clr = off }
          remote.untrusted-mode = on
          remote.transport-failure-detector.acceptable-heartbeat-pause = 5s
          remote.enabled-transports = ["akka.remote.dot-netty.tcp"]
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0, public-port = 0 }
        }
        """;

    private readonly Dictionary<PeerLink, Task> open = [];
    private Task<ExtendedActorSystem>? second;

    /// <summary>Connects to the link's peer, unless that is under way. Only one actor calls it.</summary>
    public void Open(PeerLink link)
    {
        if (second is null or { IsFaulted: true })
            second = Task.Run(Start);
        foreach (var (ended, _) in open.Where(each => each.Value.IsCompleted))
            open.Remove(ended);
        if (!open.ContainsKey(link))
            open.Add(link, CarryAsync(link, second));
    }

    private async Task CarryAsync(PeerLink link, Task<ExtendedActorSystem> starting)
    {
        try
        {
            var system = await starting.ConfigureAwait(false);
            var peer = system.Provider.ResolveActorRef($"{link.Address}/user/{target}");
            var courier = system.ActorOf(LocalProps.Create(() => new Courier(link, peer, app.Log)));
            await courier.WatchAsync().ConfigureAwait(false);
            app.EventStream.Publish(new BypassEnded(link.Address));
        }
        catch (Exception e)
        {
            app.Log.Warning("Paxos cannot bypass the quarantine with {0}: {1}", link.Address, e.GetBaseException().Message);
        }
    }

    private ExtendedActorSystem Start()
    {
        var host = $"akka.remote.dot-netty.tcp.public-hostname = \"{app.Provider.DefaultAddress.Host!.Trim('[', ']')}\"";
        var config = ConfigurationFactory.ParseString($"{Overrides}\n{host}").WithFallback(app.Settings.Config);
        // The app's setup may have its certificate.
        var setup = app.Settings.Setup.And(BootstrapSetup.Create().WithConfig(config)).And(new ListenGuard(_ => { }));
        var system = (ExtendedActorSystem)ActorSystem.Create($"paxos-bypass-{(uint)AddressUidExtension.Uid(app)}", setup);
        _ = app.WhenTerminated.ContinueWith(_ => system.Terminate(), TaskScheduler.Default);
        foreach (var rule in Tls.Of(app)?.Rules ?? [])
            Tls.Of(system)!.AddRule(rule);
        return system;
    }

    /// <summary>Lives as long as one connection. The link then tries the direct way again, because the peer may have restarted.</summary>
    private sealed class Courier(PeerLink link, IActorRef peer, ILoggingAdapter log) : UntypedActor
    {
        private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

        private IActorRef caller = ActorRefs.Nobody;

        protected override void PreStart()
        {
            Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
            SetReceiveTimeout(ConnectTimeout);
            peer.Tell(new Identify(null));
        }

        protected override void PostStop() => link.OnBypassEnded();

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                case ActorIdentity:
                    SetReceiveTimeout(null);
                    link.Quarantine.Courier = Self;
                    break;
                case DisassociatedEvent other when other.RemoteAddress != link.Address:
                    break;
                case DisassociatedEvent or ReceiveTimeout:
                    if (link.Quarantine.Courier is null)
                        log.Warning("Paxos cannot bypass the quarantine with {0}, because that system does not answer.", link.Address);
                    Context.Stop(Self);
                    break;
                case var _ when Sender.Path.Address.HasGlobalScope:
                    caller.Forward(message);
                    break;
                default:
                    caller = Sender;
                    peer.Tell(message);
                    break;
            }
        }
    }
}
