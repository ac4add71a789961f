using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Paxos.Actors.Platforms;
using Paxos.Protocol;

namespace Paxos.Actors.Transport;

/// <summary>A private authority. It signs the certificates of a cluster's nodes and clients.</summary>
/// <param name="certificate">The authority's own certificate, with its private key.</param>
internal sealed class CertificateAuthority(X509Certificate2 certificate)
{
    private const int SerialNumberBytes = 16;

    private static readonly HashAlgorithmName Hash = HashAlgorithmName.SHA256;

    // Akka.Remote connects in both directions, so each certificate is for both.
    private static readonly OidCollection Usages = [new("1.3.6.1.5.5.7.3.1", "Server"), new("1.3.6.1.5.5.7.3.2", "Client")];

    public X509Certificate2 Certificate => certificate;

    public static CertificateAuthority Create(DateTimeOffset from, DateTimeOffset until)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        // Each authority has its own name. Otherwise, a certificate of another authority would be reported as damaged.
        var request = new CertificateRequest($"CN=Paxos authority {Platform.Real.UniqueName()[..8]}", key, Hash);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return new CertificateAuthority(request.CreateSelfSigned(from, until));
    }

    /// <param name="hosts">The names and addresses of the node's machine.</param>
    public X509Certificate2 SignNode(NodeId id, IEnumerable<string> hosts, DateTimeOffset from, DateTimeOffset until)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(new Uri(NodeCertificate.UriPrefix + id));
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }
        return Sign(id.ToString(), names, from, until);
    }

    /// <summary>Signs the certificate of an app that is not a member.</summary>
    public X509Certificate2 SignClient(string name, DateTimeOffset from, DateTimeOffset until)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(new Uri(NodeCertificate.ClientUriPrefix + name));
        return Sign(name, names, from, until);
    }

    private X509Certificate2 Sign(string name, SubjectAlternativeNameBuilder names, DateTimeOffset from, DateTimeOffset until)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, Hash);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity(critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(Usages, critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            certificate, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        request.CertificateExtensions.Add(names.Build());
        var serialNumber = Platform.Real.UniqueBytes(SerialNumberBytes);
        // A serial number is positive.
        serialNumber[0] &= 0x7F;
        using var signed = request.Create(certificate, from, until, serialNumber);
        return signed.CopyWithPrivateKey(key);
    }
}
