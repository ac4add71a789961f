using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Paxos.Node.Tests.Processes;

/// <summary>Three <c>paxos node</c> processes on this machine, each with its own directory. A fourth node, d, can join.</summary>
[SuppressMessage("Design", "CA1001", Justification = "DisposeAsync deletes the directory.")]
public class ProcessCluster : IAsyncLifetime
{
    private static readonly HttpClient Http = new(new HttpClientHandler
    {
        ServerCertificateCustomValidationCallback = HttpClientHandler.DangerousAcceptAnyServerCertificateValidator,
    })
    { Timeout = TimeSpan.FromSeconds(20) };

    private readonly TemporaryDirectory data = new();
    private readonly int[] ports = FreePorts.Take(8);
    private readonly Dictionary<string, NodeProcess> running = [];
    private readonly string? settings;

    public ProcessCluster()
    {
    }

    internal ProcessCluster(string settings)
    {
        this.settings = data["settings.conf"];
        File.WriteAllText(this.settings, settings);
    }

    public IReadOnlyList<string> Ids { get; } = ["a", "b", "c"];

    public string Endpoints => string.Join(',', Ids.Select(Endpoint));

    public string Endpoint(string id) => $"{(IsHttps ? "https" : "http")}://127.0.0.1:{ports[Index(id)]}";

    public string DataOf(string id) => data[id];

    internal NodeProcess this[string id] => running[id];

    // Nodes are started with this paxos.dll from now on.
    public string Program { get; set; } = NodeProcess.Built;

    // Nodes are started with HTTPS from now on.
    public bool IsHttps { get; set; }

    // Nodes are started with these settings from now on.
    public Func<string, string>? SettingsOf { get; set; }

    public void Start(params IEnumerable<string> ids)
    {
        foreach (var id in ids)
            running[id] = new NodeProcess(Program, Arguments(id));
    }

    internal void Start(string id, NodeProcess process) => running[id] = process;

    // The node is added, or replaces a lost node of the same name.
    public void Join(string id) => running[id] = new NodeProcess(Program, [.. Arguments(id)[..^1], "--join"]);

    public List<string> Arguments(string id) =>
    [
        "node", "--id", id, "--bind", Remoting(id), "--http", IsHttps ? Endpoint(id) : $"127.0.0.1:{ports[Index(id)]}", "--data", DataOf(id),
        "--members", string.Join(',', Ids.Select(member => $"{member}={Remoting(member)}")),
        .. (SettingsOf?.Invoke(id) ?? settings) is { } file ? (string[])["--config", file] : [],
        .. Environment.GetEnvironmentVariable("PAXOS_PROTOCOL") is { } protocol ? (string[])["--protocol", protocol] : [],
        "--bootstrap",
    ];

    public Task InitializeAsync()
    {
        Start(Ids);
        return ReadyAsync(Ids);
    }

    public Task KillAsync(params IEnumerable<string> ids) => Task.WhenAll(ids.Select(id => running[id].KillAsync()));

    public async Task ReadyAsync(params IEnumerable<string> ids)
    {
        foreach (var id in ids)
            await StatusCodeAsync(id, "/health/ready", HttpStatusCode.OK);
    }

    public Task StatusCodeAsync(string id, string path, HttpStatusCode code) => Eventually.HoldsAsync(
        async () =>
        {
            try
            {
                using var response = await Http.GetAsync(Endpoint(id) + path);
                return response.StatusCode == code;
            }
            catch (Exception e) when (e is HttpRequestException or SocketException)
            {
                return false;
            }
        },
        () => $"{id} never answered {path} with {code}. It printed:\n{running[id].Printed}");

    public async Task<(HttpStatusCode Code, string Text)> DecideAsync(string id, string name, string value)
    {
        using var response = await Http.PostAsync($"{Endpoint(id)}/v1/decisions/{name}", new StringContent(value));
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public async Task<(HttpStatusCode Code, string Text)> ReadAsync(string id, string name)
    {
        using var response = await Http.GetAsync($"{Endpoint(id)}/v1/decisions/{name}");
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public async Task<JsonElement> StatusAsync(string id) => await Http.GetFromJsonAsync<JsonElement>($"{Endpoint(id)}/v1/status");

    public async Task<string> LeaderAsync()
    {
        var leader = "";
        await Eventually.HoldsAsync(
            async () =>
            {
                foreach (var id in Ids)
                {
                    try
                    {
                        var status = await StatusAsync(id);
                        if (status.GetProperty("leader") is { ValueKind: JsonValueKind.Object } known)
                            leader = known.GetProperty("id").GetString()!;
                    }
                    catch (Exception e) when (e is HttpRequestException or SocketException)
                    {
                        continue;
                    }
                }
                return leader.Length > 0;
            },
            () => "no node named a leader");
        return leader;
    }

    // Retries, because a node may give up on a busy machine. A decision for another value is an answer too.
    public static async Task<string> RunAsync(string endpoints, params string[] command)
    {
        CommandLineRun run = null!;
        await Eventually.HoldsAsync(
            async () => (run = await CommandLineRun.Of([.. command, "--endpoints", endpoints])).ExitCode == 0
                || (command is ["decide", ..] && run.ExitCode == ExitCode.ConditionFalse),
            () => $"{string.Join(' ', command)}: {run.Output}{run.Error}");
        return run.Output.Trim();
    }

    // A node may give up on a change that was made, and each retry would then be refused. So this looks at the members, as the command
    // advises. Returns their list.
    public static async Task<string> ChangeMembersAsync(string endpoints, string action, string id)
    {
        var before = EpochIn(await RunAsync(endpoints, "members"));
        var (listed, said, isUnknown) = ("", "", false);
        await Eventually.HoldsAsync(
            async () =>
            {
                if (isUnknown && EpochIn(listed = await RunAsync(endpoints, "members")) > before)
                    return listed.Contains("The last change is done") && Regex.IsMatch(listed, $"\n{id} +voter") == (action != "remove");
                var run = await CommandLineRun.Of("members", action, id, "--endpoints", endpoints);
                (listed, said, isUnknown) = (run.Output, run.Error, isUnknown || run.ExitCode == ExitCode.Unknown);
                return run.ExitCode == ExitCode.Done;
            },
            () => $"members {action} {id}: {said}{listed}");
        return listed;

        static long EpochIn(string list) => long.Parse(list.Split()[1], CultureInfo.InvariantCulture);
    }

    // On a busy machine, a node may give up before a quorum has answered.
    public static async Task<(HttpStatusCode Code, string Text)> AnsweredAsync(Func<Task<(HttpStatusCode Code, string Text)>> ask)
    {
        (HttpStatusCode Code, string Text) answer = default;
        await Eventually.HoldsAsync(
            async () => (answer = await ask()).Code is not (HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout), () => $"{answer}");
        return answer;
    }

    public async Task DisposeAsync()
    {
        foreach (var process in running.Values)
            await process.DisposeAsync();
        data.Dispose();
    }

    private static int Index(string id) => id[0] - 'a';

    public string Remoting(string id) => $"127.0.0.1:{ports[4 + Index(id)]}";
}

/// <summary>A busy machine does not replace the leader of this cluster.</summary>
public sealed class CalmCluster() : ProcessCluster("paxos.hearing.patience = 50");
