using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace Paxos.Node.Tests.Processes;

/// <summary>Starts a node as the files in docs/operations/deploy do.</summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class DeploymentTests : IDisposable
{
    private static readonly string Folder = Path.Combine(Repository.Root, "docs", "operations", "deploy");

    private readonly TemporaryDirectory data = new();
    private readonly int[] ports = FreePorts.Take(2);

    public void Dispose() => data.Dispose();

    [Fact]
    public async Task Systemd_learns_from_the_service_when_it_has_started_and_when_it_stops()
    {
        var unit = await File.ReadAllLinesAsync(Path.Combine(Folder, "paxos.service"));
        var command = Assert.Single(unit, line => line.StartsWith("ExecStart=", StringComparison.Ordinal))["ExecStart=".Length..].Split(' ');
        Assert.Equal("/opt/paxos/paxos", command[0]);
        var file = data["node.conf"];
        await File.WriteAllTextAsync(file, $$"""
            paxos {
              node = "a"
              bootstrap = on
              data-dir = "{{HoconPath.Of(data.Path)}}/a"
              http-address = "http://127.0.0.1:{{ports[1]}}"
              members.a.address = "127.0.0.1:{{ports[0]}}"
            }
            """);
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        var socket = data["notify"];
        systemd.Bind(new UnixDomainSocketEndPoint(socket));

        await using var node = new NodeProcess(
            NodeProcess.Built, command[1..].Select(word => word == "/etc/paxos/node.conf" ? file : word), environment: [$"NOTIFY_SOCKET={socket}"]);

        Assert.Equal("READY=1", await ReceiveAsync(systemd, node));
        await ProcessCluster.RunAsync($"http://127.0.0.1:{ports[1]}", "set", "lamp", "on");
        Assert.Equal(0, await node.SignalAsync("TERM"));
        Assert.Equal("STOPPING=1", await ReceiveAsync(systemd, node));
    }

    [Fact]
    public async Task Systemd_accepts_the_service()
    {
        const string Analyzer = "/usr/bin/systemd-analyze";
        if (!File.Exists(Analyzer))
        {
            Console.WriteLine($"NOT TESTED: {Analyzer} is missing, so nothing has checked docs/operations/deploy/paxos.service.");
            return;
        }
        var unit = data["paxos.service"];
        // The program must exist.
        var text = await File.ReadAllTextAsync(Path.Combine(Folder, "paxos.service"));
        await File.WriteAllTextAsync(unit, text.Replace("/opt/paxos/paxos", "/bin/true", StringComparison.Ordinal));
        using var analyzer = Process.Start(new ProcessStartInfo(Analyzer, ["verify", unit]) { RedirectStandardError = true })!;
        Assert.Equal("", await analyzer.StandardError.ReadToEndAsync());
        await analyzer.WaitForExitAsync();
        Assert.Equal(0, analyzer.ExitCode);
    }

    [Fact]
    public async Task A_container_needs_only_variables_and_its_log_is_JSON()
    {
        var lines = await File.ReadAllLinesAsync(Path.Combine(Folder, "Dockerfile"));
        string Line(string instruction) => Assert.Single(lines, line => line.StartsWith(instruction + " ", StringComparison.Ordinal))[(instruction.Length + 1)..];
        var entry = JsonSerializer.Deserialize<string[]>(Line("ENTRYPOINT"))!;
        Assert.Equal("/app/paxos", entry[0]);
        var options = JsonSerializer.Deserialize<string[]>(Line("CMD"))!
            .Select(word => word.Replace(":4053", $":{ports[0]}", StringComparison.Ordinal).Replace(":8080", $":{ports[1]}", StringComparison.Ordinal));
        string[] variables =
        [
            .. Line("ENV").Replace("/data", data.Path, StringComparison.Ordinal).Split(' '),
            "PAXOS__NODE=a", $"PAXOS__MEMBERS=a=127.0.0.1:{ports[0]}", "PAXOS__INSECURE=[nodes, http]",
        ];

        await using var node = new NodeProcess(NodeProcess.Built, [.. entry[1..], .. options], environment: variables);

        await node.WaitForLineAsync("\"message\":\"ready: serves ");
        await ProcessCluster.RunAsync($"http://127.0.0.1:{ports[1]}", "set", "lamp", "on");
        Assert.Equal(0, await node.SignalAsync("TERM"));
        Assert.All(node.Printed.Split('\n'), line => Assert.NotEqual("", JsonElement.Parse(line).GetProperty("message").GetString()));
    }

    private static async Task<string> ReceiveAsync(Socket systemd, NodeProcess node)
    {
        var buffer = new byte[100];
        try
        {
            var length = await systemd.ReceiveAsync(buffer).WaitAsync(Eventually.Bound);
            return Encoding.UTF8.GetString(buffer, 0, length).Trim();
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"systemd heard nothing from the node, which printed:\n{node.Printed}");
        }
    }
}
