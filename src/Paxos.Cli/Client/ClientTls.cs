using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Paxos.Remoting;
using Paxos.Remoting.Security;

namespace Paxos.Cli.Client;

/// <summary>The settings of a command's HTTPS connections.</summary>
internal static class ClientTls
{
    private const X509ChainStatusFlags Untrusted = X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain;

    /// <exception cref="UsageException">A file cannot be used.</exception>
    public static SslClientAuthenticationOptions OptionsFor(TlsFiles tls)
    {
        var trust = tls.Authority is null ? Trust.OfMachine : Read("--authority", tls.Authority, Credentials.TrustIn);
        return new SslClientAuthenticationOptions
        {
            ClientCertificateContext = tls.Certificate is null ? null : Read("--certificate", tls.Certificate, files =>
                new TlsIdentity(CertificateFile.OwnIn(files, password: null, X509KeyStorageFlags.DefaultKeySet)
                    .OrderBy(own => !Trust.IsInDate(own.Certificate)).First(), trust).Context),
            CertificateChainPolicy = trust.NewPolicy(),
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            RemoteCertificateValidationCallback = (stream, certificate, chain, errors) =>
            {
                if (tls.Authority is null && chain?.ChainStatus.Any(each => (each.Status & Untrusted) != 0) == true)
                {
                    throw new AuthenticationException(
                        "--authority is missing. Name the certificate of the cluster's authority, such as tls/authority.pem, because "
                        + $"this machine does not trust the node's certificate ({UntrustedText.Printable(certificate?.Subject ?? "")})");
                }
                var problem = trust.Problem(chain, errors, isClient: false)
                    ?? (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) ? $"is not for the host {((SslStream)stream).TargetHostName}" : null);
                // An exception, because false would lose the reason.
                return problem is null
                    ? certificate is not null
                    : throw new AuthenticationException($"The node's certificate ({UntrustedText.Printable(certificate?.Subject ?? "")}) {problem}");
            },
        };
    }

    private static T Read<T>(string option, string path, Func<IReadOnlyList<CertificateFile>, T> parse)
    {
        try
        {
            return parse(CertificateFile.ReadAll(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new UsageException($"{option}: {path} cannot be used for TLS. {e.Message}");
        }
    }
}
