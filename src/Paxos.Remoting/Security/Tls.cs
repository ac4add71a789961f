using System.Collections.Immutable;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Remoting.Wire;

namespace Paxos.Remoting.Security;

/// <summary>Has the certificate of an actor system, and decides which certificates of other systems are accepted.</summary>
internal sealed class Tls
{
    // If the certificate is in a store, or the app supplies it, Akka reads it in the background.
    private static readonly TimeSpan CertificateTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CertificateInterval = TimeSpan.FromMilliseconds(20);
    private static readonly ConditionalWeakTable<ActorSystem, Tls> Systems = [];

    private readonly TlsSettings settings;
    private readonly ILoggingAdapter log;

    public Tls(ActorSystem system, TlsSettings settings, ILoggingAdapter log)
    {
        this.settings = settings;
        this.log = log;
        Credentials = new Credentials(settings, log);
        Systems.AddOrUpdate(system, this);
    }

    /// <summary>See <see cref="TlsSettings.AcceptsBoth"/>.</summary>
    public bool AcceptsBoth => settings.AcceptsBoth;

    public TimeSpan HandshakeTimeout => settings.HandshakeTimeout;

    /// <summary>Each function returns a rule for the owner of a certificate.</summary>
    public ImmutableArray<Func<X509Certificate2, IPeerRule>> Rules { get; private set; } = [];

    /// <summary>True if <see cref="Rules"/> apply, because every peer has proved who it is.</summary>
    public bool HasRules => settings is { ChecksNodes: true, IsMutual: true, IsTrusting: false };

    public Credentials Credentials { get; }

    /// <summary>True after <see cref="CheckAsPeer"/>.</summary>
    public bool IsChecked { get; private set; }

    /// <summary>This system's certificate, for a new connection.</summary>
    public X509Certificate2 Certificate => Credentials.Current.Own.Certificate;

    /// <summary>Returns null if the system uses another transport, or no TLS.</summary>
    public static Tls? Of(ActorSystem system) => Systems.TryGetValue(system, out var tls) ? tls : null;

    public void AddRule(Func<X509Certificate2, IPeerRule> ruleFor)
    {
        lock (Systems)
            Rules = Rules.Add(ruleFor);
    }

    /// <summary>Checks this system's certificate as a peer would, now and at each renewal. Returns what is wrong now, or null.</summary>
    /// <param name="host">The host at which peers connect to this system. Null: it only opens connections.</param>
    /// <param name="wrongOwner">Says why a certificate belongs to somebody else, or returns null.</param>
    public string? CheckAsPeer(string? host, Func<X509Certificate2, string?> wrongOwner)
    {
        IsChecked = true;
        return Credentials.Require(wrongOwner, identity =>
        {
            if (settings.Setup?.CustomValidator is not null)
                return null;
            if (settings.ChecksHost && host is not null && !identity.Own.Certificate.MatchesHostname(host.Trim('[', ']')))
                return $"is not for the host {host} (validate-certificate-hostname)";
            return settings.IsTrusting || (host is null && !settings.IsMutual)
                ? null
                : TrialHandshake.Problem(identity.Context, identity.Trust, asServer: host is not null, asClient: settings.IsMutual);
        });
    }

    /// <summary>Completes when this system has a certificate.</summary>
    /// <exception cref="ConfigurationException">A file with certificates cannot be used.</exception>
    public async Task CheckFilesAsync()
    {
        using var timeout = new CancellationTokenSource(CertificateTimeout);
        while (true)
        {
            try
            {
                _ = Certificate;
                return;
            }
            catch (InvalidOperationException e)
            {
                if (timeout.IsCancellationRequested)
                    throw new ConfigurationException(e.Message);
            }
            await Task.Delay(CertificateInterval).ConfigureAwait(false);
        }
    }

    /// <exception cref="AuthenticationException">The handshake failed.</exception>
    /// <exception cref="IOException">The connection failed.</exception>
    public void AuthenticateTo(string host, SslStream stream)
    {
        string? problem = null;
        var identity = Credentials.Current;
        var options = new SslClientAuthenticationOptions
        {
            // An Akka address has IPv6 in brackets.
            TargetHost = host.Trim('[', ']'),
            ClientCertificateContext = settings.IsMutual ? identity.Context : null,
            CertificateChainPolicy = identity.Trust.NewPolicy(),
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                (problem = Problem(host, certificate, chain, errors, identity.Trust, isClient: false)) is null,
            // A resumed session would not check the certificates again.
            AllowTlsResume = false,
        };
        Authenticate(() => stream.AuthenticateAsClient(options), () => problem);
    }

    /// <inheritdoc cref="AuthenticateTo"/>
    public void AuthenticateFrom(string host, SslStream stream)
    {
        string? problem = null;
        var identity = Credentials.Current;
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = identity.Context,
            ClientCertificateRequired = settings.IsMutual,
            CertificateChainPolicy = identity.Trust.NewPolicy(),
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                !settings.IsMutual || (problem = Problem(host, certificate, chain, errors, identity.Trust, isClient: true)) is null,
            AllowTlsResume = false,
        };
        Authenticate(() => stream.AuthenticateAsServer(options), () => problem);
    }

    private static void Authenticate(Action authenticate, Func<string?> problem)
    {
        try
        {
            authenticate();
        }
        catch (AuthenticationException e)
        {
            throw new AuthenticationException(problem() ?? $"the TLS handshake failed: {(e.InnerException ?? e).Message}", e);
        }
    }

    // Returns null if the certificate is accepted.
    private string? Problem(string peer, X509Certificate? given, X509Chain? chain, SslPolicyErrors errors, Trust trust, bool isClient)
    {
        if (given is null)
            return "it has no certificate. Set ssl.certificate.path there";
        var certificate = given as X509Certificate2 ?? X509CertificateLoader.LoadCertificate(given.GetRawCertData());
        var its = $"its certificate ({Name(certificate)})";
        if (settings.Setup?.CustomValidator is { } validator)
            return validator(certificate, chain, peer, errors, log) ? null : $"the app's own validator refused {its}";
        if (settings.ChecksHost && errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
            return $"{its} is not for the host {peer} (validate-certificate-hostname)";
        return !settings.IsTrusting && trust.Problem(chain, errors, isClient) is { } problem ? $"{its} {problem}" : null;
    }

    /// <summary>Returns the subject of a certificate for a log line. An attacker may have chosen it.</summary>
    public static string Name(X509Certificate2 certificate) => UntrustedText.Printable(certificate.Subject);
}
