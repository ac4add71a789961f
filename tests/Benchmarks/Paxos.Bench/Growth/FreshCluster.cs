using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Bench.Growth.Apis;
using Paxos.Cli.Primitives;
using Paxos.Node.Http;

namespace Paxos.Bench.Growth;

/// <summary>An empty cluster of one member in this process. A client and the HTTP server of <c>paxos node</c> start on demand.</summary>
internal sealed class FreshCluster : IAsyncDisposable
{
    private readonly string address = Loopback.FreeAddresses(1)[0];
    private readonly DirectoryInfo data;
    private HttpServer? server;
    private HttpClient? http;

    public FreshCluster(string directory)
    {
        data = Directory.CreateDirectory(Path.Combine(directory, "data"));
        var setup = PaxosSetup.Empty.WithMachine(Counters.Name, () => new Counters());
        MemberSystem = ActorSystem.Create("paxos", BootstrapSetup.Create().WithConfig(Settings(address.Split(':')[1])).And(setup));
        Member = PaxosExtension.For(MemberSystem);
    }

    public ActorSystem MemberSystem { get; }

    public ActorSystem? ClientSystem { get; private set; }

    public PaxosExtension Member { get; }

    public async Task<PaxosClient> StartClientAsync()
    {
        ClientSystem = ActorSystem.Create("app", Settings(port: "0"));
        var client = PaxosClient.For(ClientSystem);
        await client.ReadyAsync();
        return client;
    }

    public async Task<HttpClient> StartHttpAsync()
    {
        var setup = new HttpSetup(new HostPort("127.0.0.1", 0), new NodeDecisions(Member), Member.Registers, Console.Error.WriteLine)
        {
            Lists = Member,
            Limits = Member.Settings.HttpLimits,
        };
        server = await HttpServer.StartAsync(setup);
        // Otherwise the client would go on reading a watch that has been closed.
        var handler = new SocketsHttpHandler
        {
            MaxResponseDrainSize = 0,
            UseProxy = false,
        };
        return http = new HttpClient(handler) { BaseAddress = new Uri($"{server.Url}/v1/") };
    }

    public async ValueTask DisposeAsync()
    {
        http?.Dispose();
        if (server is not null)
            await server.DisposeAsync();
        if (ClientSystem is not null)
            await ClientSystem.Terminate();
        await MemberSystem.Terminate();
        data.Delete(recursive: true);
    }

    // Neither a busy machine nor a large scale may end a trial.
    private Config Settings(string port) => ConfigurationFactory.ParseString($$"""
        akka {
          loglevel = OFF
          stdout-loglevel = OFF
          actor.provider = remote
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
        }
        paxos {
          node = a
          bootstrap = on
          data-dir = "{{data.FullName.Replace('\\', '/')}}"
          journal-plugin = "paxos.segment-journal"
          members.a.address = "{{address}}"
          operation-timeout = 60s
          client { contacts = ["{{address}}"], operation-timeout = 61s, silent-after = 30s, max-in-flight = 100000 }
          limits.http { max-connections = 100000, max-connections-per-address = 100000 }
        }
        """).WithFallback(PaxosExtension.RemotingConfig());
}
