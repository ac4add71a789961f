using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Event;

namespace Paxos.Remoting.Security;

/// <summary>A certificate of this system, and the CAs that it trusts.</summary>
internal sealed record TlsIdentity(OwnCertificate Own, Trust Trust)
{
    /// <summary>The certificate with the chain that is sent to peers.</summary>
    /// <exception cref="CryptographicException">The TLS library cannot use the certificate.</exception>
    public SslStreamCertificateContext Context =>
        field ??= SslStreamCertificateContext.Create(Own.Certificate, [.. Own.Others, .. Trust.Authorities], offline: true);

    public string Name => $"{Tls.Name(Own.Certificate)} in {Own.Source}";
}

/// <summary>
/// Chooses the certificate and the CAs for new connections. A renewal takes effect only if peers would accept the result, unless they would
/// not accept the current one either.
/// </summary>
internal sealed class Credentials
{
    private static readonly TimeSpan WarnBeforeExpiry = TimeSpan.FromDays(30);

    private readonly Lock gate = new();
    private readonly Source certificates;
    private readonly RenewedFile<Trust>? authorities;
    private readonly string authorityFile;
    private readonly ILoggingAdapter log;

    private Func<X509Certificate2, string?> wrongOwner = _ => null;
    private Func<TlsIdentity, string?> refusedByPeers = _ => null;
    private (IReadOnlyList<OwnCertificate> Certificates, Trust Trust, int DatesPassed)? offered;
    private TlsIdentity? current;
    private string? refusal;
    private DateTime warnAt;
    private (string Text, DateTime OverdueAt)? expiry;
    private volatile string[] problems = [];

    public Credentials(TlsSettings settings, ILoggingAdapter log)
        : this(
            settings.Setup is { } setup ? FromSetup(() => setup.Certificate) : FromPath(settings.CertificatePath, settings.Password, settings.KeyStorage, log),
            settings.AuthorityFile,
            log)
    {
    }

    /// <param name="authorityFile">Empty: the CAs of the operating system.</param>
    public Credentials(string certificatePath, string authorityFile, ILoggingAdapter log)
        : this(FromPath(certificatePath, password: null, X509KeyStorageFlags.DefaultKeySet, log), authorityFile, log)
    {
    }

    private Credentials(Source certificates, string authorityFile, ILoggingAdapter log)
    {
        (this.certificates, this.authorityFile, this.log) = (certificates, authorityFile, log);
        if (authorityFile.Length > 0)
            authorities = new RenewedFile<Trust>(authorityFile, TrustIn, log);
    }

    /// <exception cref="Akka.Configuration.ConfigurationException">A file could never be read.</exception>
    /// <exception cref="InvalidOperationException">Akka.NET has not found the certificate in a store yet.</exception>
    public TlsIdentity Current
    {
        get
        {
            lock (gate)
            {
                var (offers, trust) = (certificates.Read(), authorities?.Current ?? Trust.OfMachine);
                var now = (offers, trust, DatesPassed(offers, trust));
                if (now != offered)
                    Choose([.. offers.OrderBy(own => !Trust.IsInDate(own.Certificate))], trust);
                offered = now;
                return current!;
            }
        }
    }

    /// <summary>The problems that the last <see cref="Check()"/> has found, and that an operator must solve.</summary>
    public IReadOnlyList<string> Problems => problems;

    /// <exception cref="CryptographicException">A file has no certificate.</exception>
    public static Trust TrustIn(IReadOnlyList<CertificateFile> files) =>
        files is [var file] ? new Trust(file.Authorities()) : throw new CryptographicException("Name the file with the authority, such as ca.crt.");

    /// <summary>Sets the rules for this certificate and all later ones. Returns what is wrong with this one, or null.</summary>
    /// <param name="wrongOwner">Says why a certificate belongs to somebody else, or returns null.</param>
    /// <param name="refusedByPeers">Returns null, or the rest of a sentence that begins with the certificate.</param>
    public string? Require(Func<X509Certificate2, string?> wrongOwner, Func<TlsIdentity, string?> refusedByPeers)
    {
        lock (gate)
        {
            (this.wrongOwner, this.refusedByPeers) = (wrongOwner, refusedByPeers);
            var first = Current;
            var problem = Problem(first);
            // A directory may have several certificates.
            var others = offered!.Value.Certificates.Where(own => !ReferenceEquals(own, first.Own)).Select(own => new TlsIdentity(own, first.Trust));
            if (problem is null || others.FirstOrDefault(other => Problem(other) is null) is not { } better)
                return problem;
            current = better;
            return null;
        }
    }

    /// <summary>Looks for a renewal, and warns if a certificate of the chain expires soon: once a day, and each hour at the very end.</summary>
    public void Check()
    {
        lock (gate)
        {
            var identity = Current;
            var now = DateTime.Now;
            if (now >= warnAt)
                CheckExpiry(identity, now);
            var overdue = now >= expiry?.OverdueAt ? expiry?.Text : null;
            problems = [.. new[] { certificates.File?.Problem, authorities?.Problem, refusal, overdue }.OfType<string>()];
        }
    }

    /// <summary>Like <see cref="Check()"/>, but logs a failure, because a timer has no caller to catch it.</summary>
    public void Check(LogThrottle failures)
    {
        try
        {
            Check();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            failures.Warn($"The TLS certificate cannot be checked: {e.Message}");
        }
    }

    private void CheckExpiry(TlsIdentity identity, DateTime now)
    {
        var first = ChainOf(identity).MinBy(certificate => certificate.NotAfter)!;
        var left = first.NotAfter - now;
        // A certificate that is valid only for hours or days is healthy until late in its life.
        var lastQuarter = (first.NotAfter - first.NotBefore).Ticks / 4;
        var urgent = TimeSpan.FromTicks(Math.Min(TimeSpan.TicksPerDay, lastQuarter));
        warnAt = now + (left > urgent ? TimeSpan.FromTicks(Math.Min(TimeSpan.TicksPerDay, (left - urgent).Ticks)) : TimeSpan.FromHours(1));
        var whose = ReferenceEquals(first, identity.Own.Certificate) ? "this system" : "this system's chain";
        var source = identity.Trust.Authorities.Contains(first) ? $"the file {authorityFile}" : identity.Own.Source;
        var text = $"The TLS certificate {Tls.Name(first)} of {whose} expires at {first.NotAfter.ToUniversalTime():u}. "
            + $"Renew it in {source}. No restart is needed.";
        expiry = (text, first.NotAfter - TimeSpan.FromTicks(Math.Min(WarnBeforeExpiry.Ticks, lastQuarter)));
        if (left < WarnBeforeExpiry)
            log.Warning("{0}", text);
    }

    // The choice can change whenever a certificate becomes valid or expires, for example with a renewal that was staged early.
    private static int DatesPassed(IReadOnlyList<OwnCertificate> offers, Trust trust)
    {
        var now = DateTime.Now;
        return offers.Select(own => own.Certificate).Concat(offers[0].Others).Concat(trust.Authorities)
            .Sum(certificate => (certificate.NotBefore <= now ? 1 : 0) + (certificate.NotAfter < now ? 1 : 0));
    }

    private static List<X509Certificate2> ChainOf(TlsIdentity identity)
    {
        UserStores.Prepare();
        using var chain = new X509Chain();
        chain.ChainPolicy = identity.Trust.NewPolicy() ?? new() { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        chain.ChainPolicy.ExtraStore.AddRange(identity.Own.Others);
        chain.Build(identity.Own.Certificate);
        return [identity.Own.Certificate, .. chain.ChainElements.Skip(1).Select(element => element.Certificate)];
    }

    private static Source FromPath(string path, string? password, X509KeyStorageFlags storage, ILoggingAdapter log)
    {
        var file = new RenewedFile<IReadOnlyList<OwnCertificate>>(
            path, files => CertificateFile.OwnIn(files, password, storage, skipped => log.Warning("A file is not used for TLS. {0}", skipped)), log);
        return new Source(() => file.Current, file);
    }

    private static Source FromSetup(Func<X509Certificate2> read)
    {
        IReadOnlyList<OwnCertificate> last = [];
        return new Source(() =>
            read() is var now && last is [var known] && known.Certificate.RawDataMemory.Span.SequenceEqual(now.RawDataMemory.Span)
                ? last
                : last = [new OwnCertificate(now, [], "the app's setup or certificate store")]);
    }

    private void Choose(IReadOnlyList<OwnCertificate> offers, Trust trust)
    {
        var wanted = new TlsIdentity(offers[0], trust);
        if (current is not { } old)
        {
            current = wanted;
            return;
        }
        var problem = Problem(wanted);
        current = problem is null ? wanted : Fallback(offers, trust, old);
        if (current.Own.Certificate.Thumbprint != old.Own.Certificate.Thumbprint)
            log.Info("New connections use the renewed certificate {0}.", current.Name);
        if (current.Trust != old.Trust)
            log.Info("The file {0} has changed. New connections use it.", authorityFile);
        if (current.Own != old.Own || current.Trust != old.Trust)
            warnAt = default;
        var outcome = current.Trust != trust ? $"The earlier content of {authorityFile} stays in use."
            : current.Own != wanted.Own ? $"The earlier certificate {Tls.Name(current.Own.Certificate)} stays in use."
            : "There is no better certificate to fall back on.";
        var text = problem is null
            ? null
            : $"Peers would refuse this system after the change of its TLS files, because {problem}. {outcome}";
        if (text is not null && text != refusal)
            log.Error("{0}", text);
        refusal = text;
    }

    // The certificate and the CAs may be renewed together, one after the other, or only one of them wrongly.
    private TlsIdentity Fallback(IReadOnlyList<OwnCertificate> offers, Trust trust, TlsIdentity old)
    {
        var pairs =
            from anchor in new[] { trust, old.Trust }.Distinct()
            from own in offers.Append(old.Own).Distinct()
            select own == old.Own && anchor == old.Trust ? old : new TlsIdentity(own, anchor);
        if (pairs.Skip(1).FirstOrDefault(pair => Problem(pair) is null) is { } accepted)
            return accepted;
        // Peers with the same CAs refuse the old one too. It may still serve others, such as browsers, and so may its renewal.
        return offers.Where(own => wrongOwner(own.Certificate) is null && Trust.IsInDate(own.Certificate))
            .Select(own => new TlsIdentity(own, trust))
            .FirstOrDefault(identity => Unusable(identity) is null) ?? new TlsIdentity(old.Own, trust);
    }

    private string? Problem(TlsIdentity identity)
    {
        if (wrongOwner(identity.Own.Certificate) is { } owner)
            return $"{owner} ({identity.Own.Source})";
        return (Unusable(identity) ?? refusedByPeers(identity)) is { } reason ? $"the certificate {identity.Name} {reason}" : null;
    }

    private static string? Unusable(TlsIdentity identity)
    {
        try
        {
            _ = identity.Context;
            return null;
        }
        catch (Exception e) when (e is CryptographicException or NotSupportedException)
        {
            return $"cannot be used for TLS: {e.Message.TrimEnd('.')}";
        }
    }

    private sealed record Source(Func<IReadOnlyList<OwnCertificate>> Read, RenewedFile<IReadOnlyList<OwnCertificate>>? File = null);
}
