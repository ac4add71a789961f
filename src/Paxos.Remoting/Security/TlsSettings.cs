using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Configuration;
using Akka.IO;
using Akka.Remote.Transport.DotNetty;

namespace Paxos.Remoting.Security;

/// <summary>
/// The settings of TLS. Akka.Remote's reference.conf documents those in akka.remote.dot-netty.tcp, and the reference.conf of Paxos.Actors
/// those in paxos.tls.
/// </summary>
internal sealed class TlsSettings
{
    private const string Own = "paxos.tls";

    public TlsSettings(ActorSystem system, Config transport)
    {
        var read = new TransportReader(transport);
        IsOn = read.Flag("enable-ssl");
        var all = new TransportReader(system.Settings.Config);
        AcceptsBoth = all.Flag($"{Own}.accept-both");
        KeepsAddresses = all.Flag($"{Own}.keep-addresses");
        AuthorityFile = all.File($"{Own}.authority");
        ChecksNodes = all.Flag($"{Own}.check-node-ids", true);
        HandshakeTimeout = TimerLimits.Finite(all.Duration($"{Own}.handshake-timeout", TimeSpan.FromSeconds(5)));
        if (!IsOn && !AcceptsBoth)
            return;
        if (system.Settings.Setup.Get<DotNettySslSetup>() is { HasValue: true, Value: var setup })
        {
            Setup = setup;
            IsMutual = setup.RequireMutualAuthentication;
            ChecksHost = setup.ValidateCertificateHostname;
            IsTrusting = setup.SuppressValidation;
            return;
        }
        IsMutual = read.Flag("ssl.require-mutual-authentication", true);
        ChecksHost = read.Flag("ssl.validate-certificate-hostname");
        IsTrusting = read.Flag("ssl.suppress-validation");
        CertificatePath = read.File("ssl.certificate.path");
        Password = transport.GetString("ssl.certificate.password") is { Length: > 0 } password ? password : null;
        // For example machine-key-set.
        foreach (var flag in transport.GetStringList("ssl.certificate.flags", []))
            KeyStorage |= Enum.Parse<X509KeyStorageFlags>(flag.Replace("-", ""), ignoreCase: true);
        if (SourceIn(transport) is { } source)
            Setup = DotNettySslSetup.FromSource(source, IsTrusting, IsMutual, ChecksHost, customValidator: null);
        else if (CertificatePath.Length == 0)
            throw new ConfigurationException("TLS needs a certificate, but akka.remote.dot-netty.tcp.ssl.certificate.path is empty.");
    }

    /// <summary>This system opens connections with TLS. It accepts only those, unless <see cref="AcceptsBoth"/> is true.</summary>
    public bool IsOn { get; }

    /// <summary>This system accepts connections with TLS and without.</summary>
    public bool AcceptsBoth { get; }

    /// <summary>The address of this system begins with akka.tcp, also with TLS.</summary>
    public bool KeepsAddresses { get; }

    /// <summary>Both sides of a connection need a certificate.</summary>
    public bool IsMutual { get; }

    /// <summary>The certificate of a system that accepts a connection must contain its host name.</summary>
    public bool ChecksHost { get; }

    /// <summary>Any certificate is accepted.</summary>
    public bool IsTrusting { get; }

    /// <summary>A peer may only speak for the nodes that its certificate names.</summary>
    public bool ChecksNodes { get; }

    public TimeSpan HandshakeTimeout { get; }

    /// <summary>The file with the trusted authorities. Empty: the authorities that the operating system trusts.</summary>
    public string AuthorityFile { get; }

    /// <summary>The file or the directory with this system's certificate, unless <see cref="Setup"/> supplies it.</summary>
    public string CertificatePath { get; } = "";

    public string? Password { get; }

    public X509KeyStorageFlags KeyStorage { get; }

    /// <summary>Null: the certificate is in a file.</summary>
    public DotNettySslSetup? Setup { get; }

    // Returns null if the certificate is in a file or a directory. Akka itself looks for new certificates in a store.
    private static TlsCertificateSource? SourceIn(Config transport)
    {
        var name = transport.GetString("ssl.certificate.store-name") is { Length: > 0 } given ? given : nameof(StoreName.My);
        var isOfMachine = transport.GetString("ssl.certificate.store-location") == "local-machine";
        var location = isOfMachine ? StoreLocation.LocalMachine : StoreLocation.CurrentUser;
        if (transport.GetString("ssl.certificate.common-name") is { Length: > 0 } commonName)
            return TlsCertificateSource.FromStore(commonName, name, location);
        if (transport.GetBoolean("ssl.certificate.use-thumbprint-over-file"))
        {
            var thumbprint = transport.GetString("ssl.certificate.thumbprint", "");
            return TlsCertificateSource.FromCallback(() => WithThumbprint(thumbprint, name, location));
        }
        return null;
    }

    private static X509Certificate2 WithThumbprint(string thumbprint, string storeName, StoreLocation location)
    {
        using var store = new X509Store(storeName, location, OpenFlags.ReadOnly | OpenFlags.OpenExistingOnly);
        return store.Certificates.Find(X509FindType.FindByThumbprint, thumbprint, validOnly: false) is [var found, ..]
            ? found
            : throw new ConfigurationException($"The store {storeName} has no certificate '{thumbprint}' (ssl.certificate.thumbprint).");
    }
}
