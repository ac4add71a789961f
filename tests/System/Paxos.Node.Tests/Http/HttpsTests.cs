using System.Net.Sockets;
using Akka.Event;
using Paxos.Node.Http;
using Paxos.Remoting.Security;

namespace Paxos.Node.Tests.Http;

public sealed class HttpsTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private HttpServer server = null!;

    public async Task InitializeAsync()
    {
        await CreateAsync("ours", "a=127.0.0.1", "app");
        await CreateAsync("theirs", "b=127.0.0.1", "app");
        server = await HttpServer.StartAsync(new(new HostPort("127.0.0.1", 0), new StandInDecisions(), new StandInRegisters(), _ => { })
        {
            Https = new ServerCertificates("HTTPS", PathOf("ours", "a"), PathOf("ours", "authority"), NoLogger.Instance),
        });
    }

    public async Task DisposeAsync()
    {
        await server.DisposeAsync();
    }

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_command_needs_the_authority_of_the_node()
    {
        Assert.StartsWith("https://", server.Url);
        Assert.Equal(0, (await RunAsync("--authority", PathOf("ours", "authority"))).ExitCode);
        Assert.Equal(0, (await RunAsync("--authority", PathOf("ours", "authority"), "--certificate", PathOf("ours", "app"))).ExitCode);

        foreach (var options in (string[][])[[], ["--authority", PathOf("theirs", "authority")]])
        {
            var refused = await RunAsync(options);
            Assert.Equal(2, refused.ExitCode);
            Assert.Contains("there is no secure connection", refused.Error);
            Assert.Contains(options is [] ? "connection. --authority is missing" : "from another authority", refused.Error);
        }
    }

    [Fact]
    public async Task A_certificate_of_another_authority_is_refused()
    {
        var run = await RunAsync("--authority", PathOf("ours", "authority"), "--certificate", PathOf("theirs", "app"));
        Assert.Equal(2, run.ExitCode);
    }

    [Fact]
    public async Task A_renewed_certificate_needs_no_restart()
    {
        File.Copy(PathOf("theirs", "b"), PathOf("ours", "a"), overwrite: true);

        Assert.Equal(0, (await RunAsync("--authority", PathOf("theirs", "authority"))).ExitCode);
    }

    [Fact]
    public async Task A_command_without_TLS_hears_of_HTTPS()
    {
        var run = await CommandLineRun.Of("decide", "color", "blue", "--endpoints", server.Url.Replace("https", "http"));
        Assert.Equal(2, run.ExitCode);
        Assert.Contains("If the node serves HTTPS, write https://", run.Error);
    }

    [Fact]
    public async Task A_request_without_TLS_gets_no_answer()
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", new Uri(server.Url).Port);
        await client.GetStream().WriteAsync("GET /v1/status HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
        using var reader = new StreamReader(client.GetStream());
        Assert.DoesNotContain("200", await reader.ReadToEndAsync());
    }

    private Task<CommandLineRun> RunAsync(params string[] options) =>
        CommandLineRun.Of(["decide", "color", "blue", "--endpoints", server.Url, .. options]);

    private string PathOf(string authority, string name) => Path.Combine(directory.Path, authority, $"{name}.pem");

    private async Task CreateAsync(string authority, params string[] holders) =>
        Assert.Equal(0, (await CommandLineRun.Of(["certificates", directory[authority], .. holders])).ExitCode);
}
