using System.Security.Cryptography.X509Certificates;
using Paxos.Actors.Transport;
using Paxos.Protocol;

namespace Paxos.Actors.Tests.Remoting;

/// <summary>The files of a private authority, and of the certificates that it signs.</summary>
internal sealed class TlsFiles : IDisposable
{
    private const string Password = "secret";

    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    private readonly TemporaryDirectory directory = new();
    private readonly CertificateAuthority authority = CertificateAuthority.Create(Now.AddDays(-10), Now.AddDays(100));

    public TlsFiles() => File.WriteAllText(AuthorityFile, authority.Certificate.ExportCertificatePem());

    public string AuthorityFile => PathOf("authority.pem");

    /// <summary>Accepts the certificates of this authority.</summary>
    public X509ChainPolicy Policy => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        CustomTrustStore = { authority.Certificate },
        RevocationMode = X509RevocationMode.NoCheck,
    };

    public string PathOf(string file) => directory[file];

    public X509Certificate2 Sign(string node, int untilDays = 50, string host = "127.0.0.1") =>
        authority.SignNode(new NodeId(node), [host], Now.AddDays(-5), Now.AddDays(untilDays));

    /// <summary>Writes a file with a new certificate, and returns the settings to use it.</summary>
    public string Settings(string node, int untilDays = 50, string host = "127.0.0.1")
    {
        WritePem(node, Sign(node, untilDays, host));
        return SettingsFor(PathOf($"{node}.pem"));
    }

    /// <summary>The same for an app that is not a member.</summary>
    public string ClientSettings(string name)
    {
        WritePem(name, authority.SignClient(name, Now.AddDays(-5), Now.AddDays(50)));
        return SettingsFor(PathOf($"{name}.pem"));
    }

    /// <summary>The same with a PFX file, which DotNetty's transport needs too.</summary>
    public string PfxSettings(string node)
    {
        File.WriteAllBytes(PathOf($"{node}.pfx"), Sign(node).Export(X509ContentType.Pkcs12, Password));
        return $"{SettingsFor(PathOf($"{node}.pfx"))}\nakka.remote.dot-netty.tcp.ssl.certificate.password = {Password}";
    }

    /// <param name="path">A file or a folder with a certificate.</param>
    public string SettingsFor(string path) => $"""
        akka.remote.dot-netty.tcp.enable-ssl = on
        akka.remote.dot-netty.tcp.ssl.certificate.path = "{HoconPath.Of(path)}"
        paxos.tls.authority = "{HoconPath.Of(AuthorityFile)}"
        """;

    public void WritePem(string node, X509Certificate2 certificate)
    {
        var key = certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem();
        File.WriteAllText(PathOf($"{node}.pem"), $"{certificate.ExportCertificatePem()}\n{key}");
    }

    public void Dispose() => directory.Dispose();
}
