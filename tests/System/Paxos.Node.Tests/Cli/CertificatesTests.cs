using System.Security.Cryptography.X509Certificates;

namespace Paxos.Node.Tests.Cli;

/// <summary><c>paxos certificates</c></summary>
public sealed class CertificatesTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Each_holder_gets_a_file_of_the_same_authority_also_later()
    {
        var run = await CommandLineRun.Of("certificates", directory.Path, "a=10.0.0.1,node-a.example.com", "reports");
        var later = await CommandLineRun.Of("certificates", directory.Path, "d=10.0.0.4", "--days", "10");

        Assert.Equal((0, 0), (run.ExitCode, later.ExitCode));
        Assert.Contains("node a (10.0.0.1, node-a.example.com). Copy it to this machine only", run.Output);
        using var authority = X509CertificateLoader.LoadCertificateFromFile(PathOf("authority.pem"));
        foreach (var name in (string[])["a", "reports", "d"])
        {
            using var certificate = X509Certificate2.CreateFromPemFile(PathOf($"{name}.pem"));
            using var chain = new X509Chain();
            chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            chain.ChainPolicy.CustomTrustStore.Add(authority);
            chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
            Assert.True(chain.Build(certificate), string.Join(", ", chain.ChainStatus.Select(status => status.StatusInformation)));
            Assert.True(certificate.HasPrivateKey);
            // The limit of Apple's systems.
            Assert.True(certificate.NotAfter.ToUniversalTime() - certificate.NotBefore.ToUniversalTime() <= TimeSpan.FromDays(825));
            Assert.Equal(name == "a", certificate.MatchesHostname("10.0.0.1"));
        }
    }

    [Fact]
    public async Task Only_the_owner_can_read_files_with_private_keys()
    {
        if (OperatingSystem.IsWindows())
            return;
        await CommandLineRun.Of("certificates", directory.Path, "a=10.0.0.1");

        foreach (var file in (string[])["a.pem", "authority-key.pem"])
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(PathOf(file)));
        Assert.DoesNotContain("PRIVATE KEY", await File.ReadAllTextAsync(PathOf("authority.pem")));
    }

    [Fact]
    public async Task No_file_is_overwritten_and_without_the_key_of_the_authority_none_is_created()
    {
        await CommandLineRun.Of("certificates", directory.Path, "a=10.0.0.1");
        var before = await File.ReadAllTextAsync(PathOf("a.pem"));

        var again = await CommandLineRun.Of("certificates", directory.Path, "b=10.0.0.2", "a=10.0.0.1");
        File.Delete(PathOf("authority-key.pem"));
        var withoutKey = await CommandLineRun.Of("certificates", directory.Path, "b=10.0.0.2");

        Assert.Equal((2, 2), (again.ExitCode, withoutKey.ExitCode));
        Assert.Contains("a.pem exists already. To renew this certificate, delete the file first.", again.Error);
        Assert.Contains("authority-key.pem is missing", withoutKey.Error);
        Assert.Equal(before, await File.ReadAllTextAsync(PathOf("a.pem")));
        Assert.False(File.Exists(PathOf("b.pem")));
    }

    private string PathOf(string file) => directory[file];
}
