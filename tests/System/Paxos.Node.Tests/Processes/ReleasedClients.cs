using System.Globalization;
using System.Net;

namespace Paxos.Node.Tests.Processes;

/// <summary>An app and both CLIs of the last release. They write registers and decisions, whose values end their names.</summary>
internal sealed class ReleasedClients(ProcessCluster cluster, string cli, string ctl, string client) : IAsyncDisposable
{
    private readonly RunningProgram app = new(["dotnet", "exec", client, .. cluster.Ids.Select(cluster.Remoting)])
    {
        ExitTimeout = Eventually.Bound,
    };

    private int commands;

    private int Acknowledged => app.Output.Split('\n').Count(line => line.StartsWith("acknowledged ", StringComparison.Ordinal));

    /// <summary>Waits until the app has made further calls, and lets the CLIs write through this node.</summary>
    public async Task UseAsync(string id)
    {
        var goal = Acknowledged + 2;
        await Eventually.HoldsAsync(() => Task.FromResult(Acknowledged >= goal), () => $"The app is not served:\n{app.Printed}");
        var value = (++commands).ToString(CultureInfo.InvariantCulture);
        await RunAsync(ctl, id, "set", $"cli/{value}", value);
        Assert.Equal(value, await RunAsync(cli, id, "decide", $"cli/{value}", value));
        Assert.Equal(value, await RunAsync(ctl, id, "lock", "cli", "--", "echo", value));
    }

    /// <summary>Ends the app, and checks that each node has all that was acknowledged.</summary>
    public async Task CheckAsync()
    {
        await app.WriteLineAsync("stop");
        await app.SucceedAsync();
        using var http = new HttpClient();
        var written = Enumerable.Range(1, Acknowledged).Select(number => $"client/{number}")
            .Concat(Enumerable.Range(1, commands).Select(number => $"cli/{number}"));
        foreach (var (id, name) in written.SelectMany(name => cluster.Ids.Select(id => (id, name))))
        {
            var expected = (HttpStatusCode.OK, name.Split('/')[1]);
            Assert.Equal(expected, await ProcessCluster.AnsweredAsync(() => cluster.ReadAsync(id, name)));
            Assert.Equal(expected, await ProcessCluster.AnsweredAsync(async () =>
            {
                using var response = await http.GetAsync($"{cluster.Endpoint(id)}/v1/registers/{name}");
                return (response.StatusCode, await response.Content.ReadAsStringAsync());
            }));
        }

        foreach (var program in (string[])[cli, ctl])
        {
            Assert.Equal("1", await RunAsync(program, "a", "get", "cli/1"));
            Assert.Contains("cli/1", await RunAsync(program, "b", "list", "decisions", "--prefix", "cli/"));
            Assert.Contains(cluster.Remoting("c"), await RunAsync(program, "c", "members"));
            Assert.Contains("default", await RunAsync(program, "a", "status", "--json"));
        }
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();

    // Each of the commands is safe to repeat. A node may give up on a busy machine.
    private async Task<string> RunAsync(string program, string id, params string[] command)
    {
        var (output, printed) = ("", "");
        await Eventually.HoldsAsync(
            async () =>
            {
                await using var run = new NodeProcess(program, [command[0], "--endpoints", cluster.Endpoint(id), .. command[1..]]);
                var exitCode = await run.ExitAsync();
                (output, printed) = (run.Output, run.Printed);
                return exitCode == 0;
            },
            () => $"{Path.GetFileName(program)} {string.Join(' ', command)} of the release fails:\n{printed}");
        return output;
    }
}
