using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Paxos.Actors.Tests.Remoting;

/// <summary>Makes certificates as the CA of a company does.</summary>
internal static class CompanyCa
{
    public const string Server = "1.3.6.1.5.5.7.3.1";
    public const string Client = "1.3.6.1.5.5.7.3.2";

    private static DateTimeOffset Now => DateTimeOffset.UtcNow;

    /// <param name="issuer">Null: it is a root.</param>
    public static X509Certificate2 Authority(string name, X509Certificate2? issuer = null, int untilDays = 1000) => Make(
        name,
        issuer,
        -10,
        untilDays,
        X509BasicConstraintsExtension.CreateForCertificateAuthority(),
        new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));

    public static X509Certificate2 Leaf(string node, X509Certificate2 issuer, double fromDays = -5, int untilDays = 100, string[]? usages = null)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName($"{node}.paxos.example");
        names.AddIpAddress(IPAddress.Loopback);
        var allowed = new OidCollection();
        foreach (var usage in usages ?? [Server, Client])
            allowed.Add(new Oid(usage));
        return Make(node, issuer, fromDays, untilDays, names.Build(), new X509EnhancedKeyUsageExtension(allowed, critical: false));
    }

    public static string Pem(params X509Certificate2[] certificates) => string.Concat(certificates.Select(each => each.ExportCertificatePem() + "\n"));

    public static string Key(X509Certificate2 certificate) => certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem() + "\n";

    private static X509Certificate2 Make(string name, X509Certificate2? issuer, double fromDays, int untilDays, params X509Extension[] extensions)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        foreach (var extension in extensions)
            request.CertificateExtensions.Add(extension);
        var signer = X509SignatureGenerator.CreateForECDsa(issuer?.GetECDsaPrivateKey() ?? key);
        byte[] serial = [1, .. RandomNumberGenerator.GetBytes(8)];
        return request.Create(issuer?.SubjectName ?? request.SubjectName, signer, Now.AddDays(fromDays), Now.AddDays(untilDays), serial).CopyWithPrivateKey(key);
    }
}
