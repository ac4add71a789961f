using System.Net;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Paxos.Remoting.Security;

/// <summary>
/// The certificates of a server for clients, which are the same as between nodes. Each connection reads them again, so a renewed file needs
/// no restart.
/// </summary>
internal sealed class ServerCertificates
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    // The servers of a system share these credentials if its transport has none.
    private static readonly ConditionalWeakTable<ActorSystem, Credentials> Separate = [];

    private readonly string server;
    private readonly Credentials credentials;
    private readonly LogThrottle failures;

    /// <param name="server">The name of the server in the log, such as HTTPS.</param>
    /// <param name="authorityFile">Empty: the authorities of the operating system.</param>
    public ServerCertificates(string server, string certificateFile, string authorityFile, ILoggingAdapter log)
        : this(server, new Credentials(certificateFile, authorityFile, log), log)
    {
    }

    private ServerCertificates(string server, Credentials credentials, ILoggingAdapter log)
    {
        this.server = server;
        this.credentials = credentials;
        failures = new LogThrottle(LogThrottle.TenMinutes, log);
        MachineAuthorities.Load();
    }

    /// <summary>Returns the certificates of an actor system.</summary>
    /// <exception cref="ConfigurationException">It has none.</exception>
    public static ServerCertificates Of(string server, ActorSystem system, ILoggingAdapter log)
    {
        var settings = new TlsSettings(system, system.Settings.Config.GetConfig("akka.remote.dot-netty.tcp"));
        if (settings is { IsOn: false, AcceptsBoth: false })
            throw new ConfigurationException("TLS needs a certificate. Turn on akka.remote.dot-netty.tcp.enable-ssl.");
        var credentials = Tls.Of(system)?.Credentials ?? Separate.GetValue(system, _ => Watch(system, new Credentials(settings, log), log));
        return new ServerCertificates(server, credentials, log);
    }

    /// <summary>Returns the <see cref="Credentials.Problems"/> of the transport and the servers of an actor system.</summary>
    public static IReadOnlyList<string> ProblemsOf(ActorSystem system) =>
        Tls.Of(system)?.Credentials.Problems ?? (Separate.TryGetValue(system, out var separate) ? separate.Problems : []);

    /// <summary>Returns the options for a new connection. If the client's certificate is refused, the reason is logged.</summary>
    public SslServerAuthenticationOptions ForConnection(EndPoint? client) =>
        Options(credentials.Current, needsClient: false, reason => Warn(client, reason));

    /// <summary>Authenticates both sides of a new connection. Returns false if that fails, and logs why.</summary>
    /// <param name="needsClient">True: clients without a certificate are refused.</param>
    /// <exception cref="IOException">The connection has ended.</exception>
    public async Task<bool> TryAuthenticateAsync(SslStream stream, EndPoint? client, bool needsClient)
    {
        string? refusal = null;
        try
        {
            await stream.AuthenticateAsServerAsync(Options(credentials.Current, needsClient, reason => refusal = reason)).ConfigureAwait(false);
            return true;
        }
        catch (AuthenticationException e)
        {
            Warn(client, refusal ?? $"The TLS handshake has failed: {(e.InnerException ?? e).Message.TrimEnd('.')}");
            return false;
        }
    }

    /// <summary>Logs that a client was refused. The same line is logged once in ten minutes.</summary>
    public void Warn(EndPoint? client, string reason) =>
        failures.Warn($"{server}: {(client as IPEndPoint)?.Address} was refused. {reason}.");

    private static Credentials Watch(ActorSystem system, Credentials credentials, ILoggingAdapter log)
    {
        var failures = new LogThrottle(LogThrottle.TenMinutes, log);
        var timer = TimeProvider.System.CreateTimer(_ => credentials.Check(failures), state: null, TimeSpan.Zero, CheckInterval);
        system.RegisterOnTermination(timer.Dispose);
        return credentials;
    }

    private static SslServerAuthenticationOptions Options(TlsIdentity identity, bool needsClient, Action<string> refuse) => new()
    {
        ServerCertificateContext = identity.Context,
        // The server asks for a certificate, but the client may have none.
        ClientCertificateRequired = true,
        CertificateChainPolicy = identity.Trust.NewPolicy(),
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
        {
            var problem = certificate is null
                ? needsClient ? "It has no certificate" : null
                : identity.Trust.Problem(chain, errors, isClient: true) is { } wrong ? $"Its certificate ({UntrustedText.Printable(certificate.Subject)}) {wrong}" : null;
            if (problem is not null)
                refuse(problem);
            return problem is null;
        },
        // A resumed session would not check the client's certificate again.
        AllowTlsResume = false,
    };
}
