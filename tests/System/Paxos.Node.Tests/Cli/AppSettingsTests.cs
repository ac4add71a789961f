using Akka.Configuration;
using Paxos.Node.Cli;

namespace Paxos.Node.Tests.Cli;

/// <summary>What <c>lock</c> and <c>bench</c> take from the status of their endpoint. It need not say whether it uses TLS.</summary>
public sealed class AppSettingsTests
{
    [Theory]
    [InlineData("http", false, null, false)]
    [InlineData("https", false, null, false)]
    [InlineData("https", false, "app.pem", false)]
    [InlineData("http", true, "app.pem", true)]
    [InlineData("http", null, null, false)]
    [InlineData("http", null, "app.pem", true)]
    public void The_endpoint_gives_the_name_and_the_use_of_TLS(string scheme, bool? said, string? certificate, bool usesTls)
    {
        var config = ConfigurationFactory.ParseString(SettingsOf(scheme, said, certificate));

        Assert.Equal("orders", config.GetString("paxos.client.cluster"));
        Assert.Equal(usesTls, config.GetBoolean("akka.remote.dot-netty.tcp.enable-ssl"));
        Assert.Equal(usesTls, config.HasPath("paxos.client.token"));
        Assert.Equal(!usesTls, config.HasPath("paxos.insecure"));
    }

    [Theory]
    [InlineData("http", true)]
    [InlineData("https", true)]
    [InlineData("https", null)]
    public void Nodes_with_TLS_need_a_certificate(string scheme, bool? said) =>
        Assert.Contains("--certificate is missing", Assert.Throws<UsageException>(() => SettingsOf(scheme, said, null)).Message);

    [Fact]
    public void Nodes_with_TLS_need_a_CA() =>
        Assert.Contains("--authority is missing", Assert.Throws<UsageException>(() => SettingsOf("http", true, "app.pem", null)).Message);

    private static string SettingsOf(string scheme, bool? said, string? certificate, string? authority = "authority.pem") =>
        ClientSystem.SettingsOf(
            new ClientRun("paxos bench", [], Json: false, new TlsFiles(certificate, authority), "secret", Terminal: null!),
            new Uri($"{scheme}://127.0.0.1"),
            new StatusDocument("orders", "a", null, "running", null, null, [], [], Tls: said));
}
