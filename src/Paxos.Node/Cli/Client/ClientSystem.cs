using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Settings;
using Paxos.Node.Hosting;

namespace Paxos.Node.Cli;

/// <summary>Reaches a cluster over Akka.Remote, like an app that is not a member.</summary>
internal sealed class ClientSystem : IAsyncDisposable
{
    private readonly ActorSystem system;

    /// <param name="contacts">The members' addresses for Akka.Remote, as HOST:PORT.</param>
    /// <param name="app">The name of the cluster and the settings of TLS, as HOCON.</param>
    /// <param name="settings">More settings of <c>paxos.client</c>.</param>
    public ClientSystem(IEnumerable<string> contacts, string app, string settings = "")
    {
        // Any port will do, because the members answer over the connection that this process opens.
        var config = ConfigurationFactory.ParseString($$"""
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            # The calls report their errors themselves.
            akka.loglevel = OFF
            paxos.client {
              contacts = [{{string.Join(", ", contacts.Select(contact => $"\"{contact}\""))}}]
              {{settings}}
            }
            {{app}}
            """).WithFallback(NodeConfiguration.Defaults);
        system = ActorSystem.Create("client", config);
        Paxos = PaxosClient.For(system);
    }

    public PaxosClient Paxos { get; }

    /// <summary>Returns the settings of an app that connects to this node's cluster over Akka.Remote, as HOCON.</summary>
    /// <param name="status">The answer of the endpoint.</param>
    /// <exception cref="UsageException">The nodes use TLS, and the command has no certificate or no CA.</exception>
    public static string SettingsOf(ClientRun run, Uri endpoint, StatusDocument status)
    {
        var usesTls = status.Tls ?? (run.Tls.Certificate is not null || endpoint.Scheme == Uri.UriSchemeHttps);
        if (usesTls && run.Tls.Certificate is null)
        {
            throw new UsageException(
                "--certificate is missing. This command connects to the nodes like an app, and they use TLS on that port. "
                + "Create a certificate with 'paxos certificates DIRECTORY NAME'.");
        }
        if (usesTls && run.Tls.Authority is null)
        {
            throw new UsageException(
                "--authority is missing. This command connects to the nodes like an app, and they use TLS on that port. "
                + "Name the file with the cluster's CA, such as authority.pem.");
        }
        var hocon = new StringBuilder(usesTls ? run.Tls.ToHocon() : $"paxos.insecure = [{OpenPort.Nodes}]\n");
        if (usesTls && run.Token is not null)
            NodeConfiguration.Set(hocon, "paxos.client.token", run.Token);
        NodeConfiguration.Set(hocon, "paxos.client.cluster", status.Cluster);
        return hocon.ToString();
    }

    public async ValueTask DisposeAsync() => await system.Terminate();
}
