using System.Collections.Concurrent;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Paxos.Actors.Tests.Remoting;

/// <summary>An actor system with Akka.Remote on a free port.</summary>
internal sealed class Party : IAsyncDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    public Party(string settings = "")
    {
        System = ActorSystem.Create("party", ConfigurationFactory.ParseString(settings)
            .WithFallback(ConfigurationFactory.ParseString("""
                akka.loglevel = WARNING
                akka.stdout-loglevel = OFF
                akka.actor.provider = remote
                akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
                """))
            .WithFallback(PaxosExtension.RemotingConfig())
            .WithFallback(PaxosExtension.DefaultConfig()));
        Listener.Begin(System, Logged);
    }

    public ActorSystem System { get; }

    public ConcurrentBag<LogEvent> Logged { get; } = [];

    public Address Address => ((ExtendedActorSystem)System).Provider.DefaultAddress;

    public IActorRef Start(string name, Func<object, object?> answer) => System.ActorOf(Props.Create(() => new Answering(answer)), name);

    public async ValueTask DisposeAsync() => await System.Terminate();

    /// <summary>Waits until an actor that echoes its messages answers.</summary>
    public static Task ReachedAsync(ActorSelection echo) => Eventually.HoldsAsync(
        async () =>
        {
            try
            {
                return await echo.Ask<string>("there?", TimeSpan.FromSeconds(2)) == "there?";
            }
            catch (AskTimeoutException)
            {
                return false;
            }
        },
        () => "nobody answers");

    /// <summary>Waits until the other side closes the connection.</summary>
    public static async Task EndsAsync(TcpClient client)
    {
        try
        {
            while (await client.GetStream().ReadAsync(new byte[100]).AsTask().WaitAsync(Bound) > 0)
                continue;
        }
        catch (IOException)
        {
            // The peer had not read everything.
        }
    }

    private sealed class Answering(Func<object, object?> answer) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (answer(message) is { } reply)
                Sender.Tell(reply);
        }
    }
}
