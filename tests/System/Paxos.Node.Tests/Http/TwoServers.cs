using Paxos.Node.Http;

namespace Paxos.Node.Tests.Http;

public abstract class TwoServers : IAsyncLifetime
{
    private readonly List<HttpServer> servers = [];

    private protected StandInRegisters First { get; } = new();

    private protected StandInRegisters Second { get; } = new();

    private protected StandInDecisions Decisions { get; } = new();

    private protected IReadOnlyList<HttpServer> Servers => servers;

    private protected string Endpoints => string.Join(',', servers.Select(server => server.Url));

    public async Task InitializeAsync()
    {
        foreach (var registers in (StandInRegisters[])[First, Second])
            servers.Add(await HttpServer.StartAsync(new(new HostPort("127.0.0.1", 0), Decisions, registers, _ => { })));
        // The first request of a process takes long, and a command would go on to the second server.
        using var http = new HttpClient();
        foreach (var server in servers)
            await http.GetStringAsync($"{server.Url}/health/live");
    }

    public virtual async Task DisposeAsync()
    {
        foreach (var server in servers)
            await server.DisposeAsync();
    }
}
