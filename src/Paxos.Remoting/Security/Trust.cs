using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Paxos.Remoting.Security;

/// <summary>Decides whether a chain of certificates leads to a trusted CA. An intermediate CA can be trusted without its root.</summary>
/// <param name="authorities">Empty: the CAs of the operating system.</param>
internal sealed class Trust(X509Certificate2Collection authorities)
{
    // Each use of TLS has a trust before it builds a chain.
    static Trust() => UserStores.Prepare();

    public static Trust OfMachine { get; } = new([]);

    public X509Certificate2Collection Authorities => authorities;

    /// <summary>Returns the policy for one handshake. Null: the one of the operating system.</summary>
    public X509ChainPolicy? NewPolicy()
    {
        if (authorities.Count == 0)
            return null;
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(authorities);
        policy.ExtraStore.AddRange(authorities);
        return policy;
    }

    /// <summary>Returns null if the chain is valid. Otherwise it returns the rest of a sentence that begins with the certificate.</summary>
    /// <param name="chain">Built with <see cref="NewPolicy"/>.</param>
    /// <param name="isClient">True: the certificate's owner has opened the connection.</param>
    public string? Problem(X509Chain? chain, SslPolicyErrors errors, bool isClient)
    {
        if (!errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
            return null;
        List<X509ChainElement> elements = chain is null ? [] : [.. chain.ChainElements];
        var status = Join(chain?.ChainStatus ?? []);
        // .NET trusts only roots. If the chain ends above or at a trusted intermediate, only the part up to that CA counts.
        var anchor = elements.FindLastIndex(element => IsTrusted(element.Certificate));
        if ((status & (X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain)) != 0)
        {
            if (anchor < 1)
                return Foreign(elements, status);
            var above = Join(elements.Skip(anchor + 1).SelectMany(element => element.ChainElementStatus));
            elements = elements[..(anchor + 1)];
            status = ((status & ~above) | Join(elements.SelectMany(element => element.ChainElementStatus))) & ~X509ChainStatusFlags.PartialChain;
        }
        // OpenSSL does not check the dates of the last certificate of a partial chain.
        if (elements.FindIndex(element => !IsInDate(element.Certificate)) is >= 0 and var late)
        {
            var certificate = elements[late].Certificate;
            return (late == 0 ? "" : $"has the authority {Tls.Name(certificate)} in its chain, which ")
                + $"is valid only from {certificate.NotBefore.ToUniversalTime():u} to {certificate.NotAfter.ToUniversalTime():u}. Renew it, or correct the clock";
        }
        if (status == X509ChainStatusFlags.NoError && anchor > 0)
            return null;
        return status.HasFlag(X509ChainStatusFlags.NotValidForUsage)
            ? $"is not valid for {(isClient ? "client authentication (clientAuth)" : "server authentication (serverAuth)")}. "
                + "Its extended key usage, and that of its authorities, must allow it"
            : $"is not valid: {status}";
    }

    public static bool IsInDate(X509Certificate2 certificate) => DateTime.Now is var now && certificate.NotBefore <= now && now <= certificate.NotAfter;

    private static X509ChainStatusFlags Join(IEnumerable<X509ChainStatus> all) =>
        all.Aggregate(X509ChainStatusFlags.NoError, (joined, each) => joined | each.Status);

    private static string Foreign(List<X509ChainElement> elements, X509ChainStatusFlags status) =>
        "is from another authority. All nodes and clients need certificates from one authority (paxos.tls.authority)"
        + (status.HasFlag(X509ChainStatusFlags.PartialChain) && elements is [.., var last]
            ? $". If its issuer {UntrustedText.Printable(last.Certificate.Issuer)} is an intermediate of that authority, add the intermediate to the certificate's file"
            : "");

    private bool IsTrusted(X509Certificate2 certificate) =>
        authorities.Any(authority => authority.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span));
}
