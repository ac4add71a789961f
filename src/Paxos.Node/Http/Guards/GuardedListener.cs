using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;
using Paxos.Remoting.Sockets;

namespace Paxos.Node.Http;

/// <summary>Closes the connections that a <see cref="DescriptorGuard"/> refuses.</summary>
internal sealed class GuardedListenerFactory(IOptions<SocketTransportOptions> options, ILoggerFactory loggers, DescriptorGuard guard) : IConnectionListenerFactory
{
    private readonly SocketTransportFactory sockets = new(options, loggers);

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new GuardedListener(await sockets.BindAsync(endpoint, cancellationToken), guard);

    private sealed class GuardedListener(IConnectionListener listener, DescriptorGuard guard) : IConnectionListener
    {
        public EndPoint EndPoint => listener.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await listener.AcceptAsync(cancellationToken) is { } connection)
            {
                if (guard.Admits(connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket))
                    return connection;
                connection.Abort();
                await connection.DisposeAsync();
            }
            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => listener.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => listener.DisposeAsync();
    }
}
