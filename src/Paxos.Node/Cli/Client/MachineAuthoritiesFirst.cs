using Paxos.Remoting;

namespace Paxos.Node.Client;

/// <summary>Loads the CAs of the machine before an HTTPS request, so that this work does not count toward the timeout of the connection.</summary>
internal sealed class MachineAuthoritiesFirst(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.RequestUri?.Scheme == Uri.UriSchemeHttps)
            MachineAuthorities.Load();
        return base.SendAsync(request, cancellationToken);
    }
}
