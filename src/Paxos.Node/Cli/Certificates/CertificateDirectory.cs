using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Paxos.Actors.Storage;
using Paxos.Actors.Transport;
using Paxos.Protocol;

namespace Paxos.Node.Cli;

/// <summary>A node or a client that gets a certificate.</summary>
/// <param name="Hosts">The names and addresses of the node's machine. Empty: it is a client.</param>
internal sealed record Holder(string Name, IReadOnlyList<string> Hosts)
{
    public string File => $"{Name}.pem";

    public bool IsNode => Hosts.Count > 0;
}

/// <summary>A directory with a private authority, and with the certificates that it has signed.</summary>
internal sealed class CertificateDirectory(string path)
{
    public const string AuthorityFile = "authority.pem";
    public const string KeyFile = "authority-key.pem";

    private const int AuthorityDays = 3650;

    // The clocks of the machines may differ.
    private static readonly TimeSpan ClockSkew = TimeSpan.FromHours(1);

    /// <summary>Creates the authority if there is none, and a file for each holder.</summary>
    /// <returns>When the first of the new certificates expires.</returns>
    /// <exception cref="UsageException">A file exists already, or cannot be written.</exception>
    public DateTimeOffset Add(IReadOnlyList<Holder> holders, int days)
    {
        try
        {
            Directory.CreateDirectory(path);
            if (holders.FirstOrDefault(holder => File.Exists(PathOf(holder.File))) is { } known)
                throw new UsageException($"{PathOf(known.File)} exists already. To renew this certificate, delete the file first.");
            var now = DateTimeOffset.UtcNow;
            var authority = Open() ?? Create(now);
            var until = now.AddDays(days);
            if (until > authority.Certificate.NotAfter)
                until = authority.Certificate.NotAfter;
            foreach (var holder in holders)
            {
                using var certificate = holder.IsNode
                    ? authority.SignNode(new NodeId(holder.Name), holder.Hosts, now - ClockSkew, until)
                    : authority.SignClient(holder.Name, now - ClockSkew, until);
                Write(holder.File, certificate.ExportCertificatePem() + "\n" + KeyOf(certificate), isSecret: true);
            }
            return until;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new UsageException(e.Message);
        }
    }

    public string PathOf(string file) => Path.Combine(path, file);

    // Returns null if the directory has no authority yet.
    private CertificateAuthority? Open()
    {
        var (certificate, key) = (PathOf(AuthorityFile), PathOf(KeyFile));
        if (!File.Exists(certificate) && !File.Exists(key))
            return null;
        foreach (var file in (string[])[certificate, key])
        {
            if (!File.Exists(file))
                throw new UsageException($"{file} is missing. It is needed to sign certificates, so copy it back from where you keep it.");
        }
        return new CertificateAuthority(X509Certificate2.CreateFromPemFile(certificate, key));
    }

    private CertificateAuthority Create(DateTimeOffset now)
    {
        var authority = CertificateAuthority.Create(now - ClockSkew, now.AddDays(AuthorityDays));
        Write(KeyFile, KeyOf(authority.Certificate), isSecret: true);
        Write(AuthorityFile, authority.Certificate.ExportCertificatePem() + "\n", isSecret: false);
        return authority;
    }

    private static string KeyOf(X509Certificate2 certificate)
    {
        using var key = certificate.GetECDsaPrivateKey()!;
        return key.ExportPkcs8PrivateKeyPem() + "\n";
    }

    private void Write(string file, string text, bool isSecret)
    {
        using var stream = isSecret ? PrivateFiles.Open(PathOf(file), FileMode.CreateNew) : new FileStream(PathOf(file), FileMode.CreateNew);
        stream.Write(Encoding.ASCII.GetBytes(text));
        new DurableFile().SyncNew(stream);
    }
}
