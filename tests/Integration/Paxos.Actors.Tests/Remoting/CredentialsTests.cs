using System.Security.Cryptography.X509Certificates;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Remoting.Security;
using static Paxos.Actors.Tests.Remoting.CompanyCa;

namespace Paxos.Actors.Tests.Remoting;

public sealed class CredentialsTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly X509Certificate2 root = Authority("root");
    private readonly X509Certificate2 issuing;
    private readonly X509Certificate2 leaf;
    private readonly Lines log = new();

    public CredentialsTests()
    {
        issuing = Authority("issuing", root);
        leaf = Leaf("a", issuing);
        Write("ca.crt", Pem(root));
        Write("a.pem", Pem(leaf, issuing) + Key(leaf));
    }

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    public void Files_work_with_a_byte_order_mark_and_with_the_leaf_last(string encoding)
    {
        File.WriteAllText(PathOf("a.pem"), (Key(leaf) + Pem(root, issuing, leaf)).ReplaceLineEndings("\r\n"), Encoding.GetEncoding(encoding));
        File.WriteAllText(PathOf("ca.crt"), Pem(root), Encoding.GetEncoding(encoding));
        AssertSendsChain(Open("a.pem"));
    }

    [Fact]
    public void Files_that_were_joined_work_without_line_breaks_and_with_marks_between_them()
    {
        Write("a.pem", $"{Pem(leaf).Trim()}\uFEFF{Pem(issuing).Trim()}{Key(leaf).Trim()}");
        AssertSendsChain(Open("a.pem"));
    }

    [Fact]
    public void A_PFX_file_sends_its_chain()
    {
        var plain = X509CertificateLoader.LoadCertificate(issuing.RawData);
        File.WriteAllBytes(PathOf("a.pfx"), new X509Certificate2Collection(new[] { plain, leaf }).Export(X509ContentType.Pkcs12)!);
        AssertSendsChain(Open("a.pfx"));
    }

    [Fact]
    public void A_secret_of_Kubernetes_sends_its_chain_and_is_renewed()
    {
        Write("secret/ca.crt", Pem(root));
        Write("secret/notes.txt", "not a certificate");
        Write("secret/tls.crt", Pem(leaf, issuing));
        Write("secret/tls.key", Key(leaf));
        var credentials = Open("secret");
        AssertSendsChain(credentials);

        var renewed = Leaf("a", issuing);
        Write("secret/tls.crt", Pem(renewed, issuing));
        Assert.Equal(leaf.Thumbprint, credentials.Current.Own.Certificate.Thumbprint);
        Write("secret/tls.key", Key(renewed));
        Assert.Equal(renewed.Thumbprint, credentials.Current.Own.Certificate.Thumbprint);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public void An_intermediate_can_be_trusted_without_its_root_and_the_others_of_that_root(bool sendsRoot)
    {
        Write("ca.crt", Pem(issuing));
        var above = sendsRoot ? Pem(root) : "";
        Assert.Null(ProblemOf(Pem(leaf, issuing) + above + Key(leaf)));

        var sibling = Authority("sibling", root);
        var impostor = Authority("issuing", root);
        foreach (var (stranger, chain) in new[]
        {
            (Leaf("a", sibling), Pem(sibling, issuing)),
            (Leaf("a", root), Pem(issuing)),
            (Leaf("a", impostor), Pem(impostor)),
            // Its issuer has the name of the trusted CA, but that CA has not signed it.
            (Leaf("a", impostor), Pem(issuing)),
            // A leaf is no CA.
            (Leaf("a", leaf), Pem(leaf, issuing)),
            (Leaf("a", issuing, untilDays: -1), Pem(issuing)),
            (Leaf("a", issuing, usages: [Server]), Pem(issuing)),
        })
        {
            Assert.NotNull(ProblemOf(Pem(stranger) + chain + above + Key(stranger)));
        }
    }

    [Theory]
    [InlineData("no clientAuth", "client authentication (clientAuth)")]
    [InlineData("no serverAuth", "server authentication (serverAuth)")]
    [InlineData("expired", "is valid only from")]
    [InlineData("not valid yet", "is valid only from")]
    [InlineData("no intermediate", "add the intermediate")]
    [InlineData("expired intermediate", "has the authority CN=late in its chain")]
    [InlineData("another CA", "is from another authority")]
    [Trait("Tier", "ci")]
    public void A_certificate_that_peers_would_refuse_is_named_at_the_start_and_replaces_no_good_one(string mistake, string says)
    {
        var credentials = Open("a.pem");
        var (late, foreign) = (Authority("late", root, untilDays: -1), Authority("foreign"));
        var (wrong, chain) = mistake switch
        {
            "no clientAuth" => (Leaf("a", issuing, usages: [Server]), Pem(issuing)),
            "no serverAuth" => (Leaf("a", issuing, usages: [Client]), Pem(issuing)),
            "expired" => (Leaf("a", issuing, untilDays: -1), Pem(issuing)),
            "not valid yet" => (Leaf("a", issuing, fromDays: 1), Pem(issuing)),
            "no intermediate" => (Leaf("a", Authority("missing", root)), ""),
            "expired intermediate" => (Leaf("a", late), Pem(late)),
            _ => (Leaf("a", foreign), Pem(foreign)),
        };
        Assert.Contains(says, ProblemOf(Pem(wrong) + chain + Key(wrong)), StringComparison.Ordinal);

        Write("a.pem", Pem(wrong) + chain + Key(wrong));
        Assert.Equal(leaf.Thumbprint, credentials.Current.Own.Certificate.Thumbprint);
        Assert.Equal(leaf.Thumbprint, credentials.Current.Own.Certificate.Thumbprint);
        var line = Assert.Single(log.All);
        Assert.All((string[])[says, "CN=a", PathOf("a.pem"), "stays in use"], words => Assert.Contains(words, line, StringComparison.Ordinal));
    }

    [Fact]
    public void A_trusted_intermediate_must_be_valid_itself()
    {
        var late = Authority("late", root, untilDays: -1);
        var own = Leaf("a", late);
        Write("ca.crt", Pem(late));
        Assert.Contains("has the authority CN=late in its chain", ProblemOf(Pem(own, late) + Key(own)), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_renewal_that_is_staged_in_a_directory_is_used_when_it_becomes_valid_and_a_damaged_one_is_named()
    {
        Write("tls/old.pem", Pem(leaf, issuing) + Key(leaf));
        var credentials = Open("tls");
        Write("tls/damaged.pfx", "half");
        var staged = Leaf("a", issuing, fromDays: TimeSpan.FromSeconds(2).TotalDays);
        Write("tls/new.pem", Pem(staged, issuing) + Key(staged));

        await Eventually.HoldsAsync(() => credentials.Current.Own.Certificate.Thumbprint == staged.Thumbprint, () => string.Join('\n', log.All));
        Assert.True(Trust.IsInDate(staged));
        Assert.Single(log.All, line => line.Contains("damaged.pfx", StringComparison.Ordinal));
    }

    [Fact]
    public void A_new_CA_takes_effect_together_with_its_certificate()
    {
        var credentials = Open("a.pem");
        var next = Authority("next");
        Write("ca.crt", Pem(next));
        Assert.Equal([root], credentials.Current.Trust.Authorities.ToArray());
        Assert.Contains($"{PathOf("ca.crt")} stays in use", Assert.Single(log.All), StringComparison.Ordinal);

        var renewed = Leaf("a", next);
        Write("a.pem", Pem(renewed) + Key(renewed));
        Assert.Equal([next], credentials.Current.Trust.Authorities.ToArray());
        Assert.Equal(renewed.Thumbprint, credentials.Current.Own.Certificate.Thumbprint);
    }

    [Fact]
    public void The_warning_names_the_certificate_of_the_chain_that_expires_first()
    {
        var credentials = Open("a.pem");
        credentials.Check();
        Assert.Empty(log.All);

        var soon = Authority("soon", root, untilDays: 10);
        var renewed = Leaf("a", soon);
        Write("a.pem", Pem(renewed, soon) + Key(renewed));
        credentials.Check();
        credentials.Check();
        Assert.Contains("CN=soon", Assert.Single(log.All, line => line.Contains("expires at", StringComparison.Ordinal)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("damaged", "cannot be used for TLS")]
    [InlineData("missing", "cannot be used for TLS")]
    [InlineData("other CA", "Peers would refuse")]
    [InlineData("old", "expires at")]
    public void A_problem_lasts_until_its_cause_is_removed(string fault, string says)
    {
        var credentials = Open("a.pem");
        var good = File.ReadAllText(PathOf("a.pem"));
        var other = fault == "old" ? Leaf("a", root, untilDays: 1) : Leaf("a", Authority("other"));
        if (fault == "missing")
            File.Delete(PathOf("a.pem"));
        else
            Write("a.pem", fault == "damaged" ? "text" : Pem(other) + Key(other));
        credentials.Check();
        credentials.Check();
        Assert.Contains(says, Assert.Single(credentials.Problems), StringComparison.Ordinal);

        Write("a.pem", good);
        credentials.Check();
        Assert.Empty(credentials.Problems);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task The_certificate_of_a_server_is_checked_although_the_transport_has_none()
    {
        var old = Leaf("a", root, untilDays: 1);
        Write("a.pem", Pem(old) + Key(old));
        using var system = ActorSystem.Create("servers", ConfigurationFactory.ParseString($$"""
            akka.remote.dot-netty.tcp { enable-ssl = on, ssl.certificate.path = "{{PathOf("a.pem").Replace('\\', '/')}}" }
            """));
        ServerCertificates.Of("HTTPS", system, NoLogger.Instance);
        await Eventually.HoldsAsync(() => ServerCertificates.ProblemsOf(system).Count > 0, () => "The certificate has no problem.");
        Assert.Contains("expires at", Assert.Single(ServerCertificates.ProblemsOf(system)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("empty", "It is empty")]
    [InlineData("text", "neither PEM")]
    [InlineData("no key", "CN=a, but no private key")]
    [InlineData("another key", "belongs to none of its certificates (CN=a)")]
    public void A_file_that_cannot_be_used_is_named_with_the_cause(string mistake, string says)
    {
        Write("a.pem", mistake switch { "empty" => "", "text" => "hello", "no key" => Pem(leaf), _ => Pem(leaf) + Key(root) });
        var message = Assert.Throws<ConfigurationException>(() => Open("a.pem")).Message;
        Assert.Contains(PathOf("a.pem"), message, StringComparison.Ordinal);
        Assert.Contains(says, message, StringComparison.Ordinal);
    }

    private static string? Require(Credentials credentials) =>
        credentials.Require(_ => null, identity => TrialHandshake.Problem(identity.Context, identity.Trust, asServer: true, asClient: true));

    private void AssertSendsChain(Credentials credentials)
    {
        Assert.Equal(leaf.Thumbprint, credentials.Current.Context.TargetCertificate.Thumbprint);
        Assert.Equal([issuing.Thumbprint], credentials.Current.Context.IntermediateCertificates.Select(each => each.Thumbprint));
    }

    private string? ProblemOf(string content)
    {
        Write("trial.pem", content);
        return Require(new Credentials(PathOf("trial.pem"), PathOf("ca.crt"), log));
    }

    private Credentials Open(string name)
    {
        var credentials = new Credentials(PathOf(name), PathOf("ca.crt"), log);
        Assert.Null(Require(credentials));
        return credentials;
    }

    private string PathOf(string name) => Path.GetFullPath(name, directory.Path);

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
        File.WriteAllText(PathOf(name), text);
    }

    private sealed class Lines() : LoggingAdapterBase(DefaultLogMessageFormatter.Instance)
    {
        public List<string> All { get; } = [];

        public override bool IsDebugEnabled => false;

        public override bool IsInfoEnabled => true;

        public override bool IsWarningEnabled => true;

        public override bool IsErrorEnabled => true;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null) => All.Add($"{message}");
    }
}
