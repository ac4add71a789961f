using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Paxos.Remoting.Security;

/// <summary>A certificate with its private key.</summary>
/// <param name="Others">The certificates that came with it. Some of them form its chain.</param>
/// <param name="Source">Where it comes from, such as "the file a.pem".</param>
internal sealed record OwnCertificate(X509Certificate2 Certificate, X509Certificate2Collection Others, string Source);

/// <summary>A file with certificates and keys, as PEM in any order and any Unicode encoding, as PKCS#12 (PFX), or as DER.</summary>
internal sealed record CertificateFile(string Path, byte[] Content)
{
    // Larger files in a directory are something else.
    private const int MaxBytes = 256 * 1024;
    private const int MaxFiles = 100;

    private const string EncryptedKey = "ENCRYPTED PRIVATE KEY";
    private const string PasswordSetting = "akka.remote.dot-netty.tcp.ssl.certificate.password";

    private static readonly string[] Extensions = [".pem", ".crt", ".cer", ".key", ".pfx", ".p12"];

    /// <summary>Reads a file, or the files of a directory such as a secret of Kubernetes.</summary>
    public static List<CertificateFile> ReadAll(string path)
    {
        if (!Directory.Exists(path))
            return [new(path, File.ReadAllBytes(path))];
        // Kubernetes swaps this link. Resolving it once keeps a new certificate from being read with the old key.
        var current = new DirectoryInfo(System.IO.Path.Combine(path, "..data"));
        var directory = current.LinkTarget is null ? path : current.ResolveLinkTarget(returnFinalTarget: true)!.FullName;
        return [.. Directory.GetFiles(directory).Order(StringComparer.Ordinal).Take(MaxFiles)
            .Select(file => TryRead(file) is { } content ? new CertificateFile(System.IO.Path.Combine(path, System.IO.Path.GetFileName(file)), content) : null)
            .OfType<CertificateFile>()];
    }

    /// <summary>Returns the certificates that have a private key. The newest comes first.</summary>
    /// <param name="skipped">Is told of each file of a directory that looks like a certificate, but cannot be used.</param>
    /// <exception cref="CryptographicException">There is none, a file is damaged, or the password is wrong.</exception>
    public static List<OwnCertificate> OwnIn(
        IReadOnlyList<CertificateFile> files, string? password, X509KeyStorageFlags storage, Action<string>? skipped = null)
    {
        List<(X509Certificate2 Certificate, string Path)> found = [];
        List<string> keys = [];
        List<string> mistakes = [];
        foreach (var file in files)
        {
            try
            {
                var text = file.Pem();
                var certificates = text is null ? file.Binary(password, storage) : CertificatesIn(text);
                found.AddRange(certificates.Select(certificate => (certificate, file.Path)));
                keys.AddRange(KeysIn(text, password));
            }
            catch (CryptographicException e) when (files.Count > 1)
            {
                // A directory may hold other files too.
                if (file.Pem() is not null || Extensions.Contains(System.IO.Path.GetExtension(file.Path), StringComparer.OrdinalIgnoreCase))
                    mistakes.Add($"{file.Path}: {e.Message}");
            }
        }
        X509Certificate2Collection all = [.. found.Select(each => each.Certificate)];
        var own = found
            .Select(each => WithKey(each.Certificate, keys, password, storage) is { } keyed ? new OwnCertificate(keyed, all, $"the file {each.Path}") : null)
            .OfType<OwnCertificate>()
            .OrderByDescending(each => each.Certificate.NotBefore)
            .ThenByDescending(each => each.Certificate.NotAfter)
            .ToList();
        if (own.Count == 0)
            throw new CryptographicException(string.Join(' ', [Missing(all, keys), .. mistakes]));
        // The key of a CA that lies in the same directory is not this system's.
        own = own.TrueForAll(each => IsAuthority(each.Certificate)) ? own : own.FindAll(each => !IsAuthority(each.Certificate));
        mistakes.AddRange(
            from each in found
            where !IsAuthority(each.Certificate) && each.Certificate.NotBefore > own[0].Certificate.NotBefore
            select $"{each.Path}: The certificate {Tls.Name(each.Certificate)} has no matching private key.");
        mistakes.ForEach(mistake => skipped?.Invoke(mistake));
        return own;
    }

    /// <exception cref="CryptographicException">The file has no certificate.</exception>
    public X509Certificate2Collection Authorities()
    {
        var all = Pem() is { } text ? CertificatesIn(text) : Binary(password: null, X509KeyStorageFlags.DefaultKeySet);
        return all.Count > 0 ? all : throw new CryptographicException("It has no certificate.");
    }

    private static bool IsAuthority(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(constraints => constraints.CertificateAuthority);

    private static byte[]? TryRead(string file)
    {
        try
        {
            var info = new FileInfo(file);
            return (info.ResolveLinkTarget(returnFinalTarget: true) ?? info) is FileInfo { Exists: true, Length: > 0 and <= MaxBytes }
                ? File.ReadAllBytes(file)
                : null;
        }
        catch (UnauthorizedAccessException)
        {
            // It may be the key of another service, so it is only reported.
            return [];
        }
    }

    private static string Missing(X509Certificate2Collection certificates, List<string> keys) => (certificates, keys) switch
    {
        ([], _) => "It has no certificate with a private key.",
        ([var first, ..], []) =>
            $"It has the certificate {Tls.Name(first)}, but no private key that can be read. Add the key to the file, or name a directory with both files.",
        _ when keys.Exists(key => key.Contains(EncryptedKey, StringComparison.Ordinal)) =>
            $"The password ({PasswordSetting}) is wrong, or the private key belongs to none of its certificates.",
        _ => $"Its private key belongs to none of its certificates ({string.Join("; ", certificates.Select(Tls.Name))}).",
    };

    private static X509Certificate2Collection CertificatesIn(string text)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(text);
        return certificates;
    }

    private static List<string> KeysIn(string? text, string? password)
    {
        if (text?.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal) == true)
            throw new CryptographicException("Its private key has OpenSSL's legacy encryption. Convert it with 'openssl pkcs8 -topk8'.");
        List<string> keys = [];
        for (var rest = text.AsSpan(); PemEncoding.TryFind(rest, out var block); rest = rest[block.Location.End..])
        {
            if (rest[block.Label] is EncryptedKey && password is null)
                throw new CryptographicException($"Its private key is encrypted. Set {PasswordSetting}, or remove the encryption.");
            if (rest[block.Label].EndsWith("PRIVATE KEY", StringComparison.Ordinal))
                keys.Add(rest[block.Location].ToString());
        }
        return keys;
    }

    private static X509Certificate2? WithKey(X509Certificate2 certificate, List<string> keys, string? password, X509KeyStorageFlags storage)
    {
        if (certificate.HasPrivateKey)
            return certificate;
        foreach (var key in keys)
        {
            X509Certificate2 keyed;
            try
            {
                keyed = key.Contains(EncryptedKey, StringComparison.Ordinal)
                    ? X509Certificate2.CreateFromEncryptedPem(certificate.ExportCertificatePem(), key, password)
                    : X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), key);
            }
            catch (Exception e) when (e is CryptographicException or ArgumentException)
            {
                // The key belongs to another certificate.
                continue;
            }
            // Windows cannot use a key that is only in memory.
            return OperatingSystem.IsWindows() ? X509CertificateLoader.LoadPkcs12(keyed.Export(X509ContentType.Pkcs12), password: null, storage) : keyed;
        }
        return null;
    }

    // Returns null if the file is not PEM. PEM is ASCII, so the other bytes are byte order marks and the zeros of UTF-16 and UTF-32. This
    // also reads a file that was joined from files of different encodings, or from files without a last line break.
    private string? Pem()
    {
        var text = Encoding.ASCII.GetString([.. Content.Where(each => each is > 0 and < 0x80)]);
        return text.Contains("-----BEGIN ", StringComparison.Ordinal) ? text.Replace("-----BEGIN ", "\n-----BEGIN ", StringComparison.Ordinal) : null;
    }

    private X509Certificate2Collection Binary(string? password, X509KeyStorageFlags storage)
    {
        X509ContentType type;
        try
        {
            type = Content.Length == 0 ? X509ContentType.Unknown : X509Certificate2.GetCertContentType(Content);
        }
        catch (CryptographicException)
        {
            type = X509ContentType.Unknown;
        }
        return type switch
        {
            X509ContentType.Pkcs12 => X509CertificateLoader.LoadPkcs12Collection(Content, password, storage),
            X509ContentType.Cert => [X509CertificateLoader.LoadCertificate(Content)],
            _ => throw new CryptographicException(
                Content.Length == 0 ? "It is empty, or this user may not read it." : "It is neither PEM, nor PKCS#12 (PFX), nor a certificate in DER."),
        };
    }
}
