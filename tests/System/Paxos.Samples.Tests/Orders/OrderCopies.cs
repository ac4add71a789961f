using System.Collections.Concurrent;
using System.Diagnostics;
using Paxos.Samples.Orders;

namespace Paxos.Samples.Tests.Orders;

/// <summary>Three processes of the order service.</summary>
internal sealed class OrderCopies : IAsyncDisposable
{
    public const string Token = "secret";
    public static readonly string[] Names = ["a", "b", "c"];

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private readonly int[] ports = FreePorts.Take(6);
    private readonly Dictionary<string, RunningProgram> running = [];
    private readonly ConcurrentQueue<(string Node, RunningProgram Copy)> started = [];
    private readonly TemporaryDirectory directory = new();

    public string Folder => directory.Path;

    public HttpClient Http { get; } = new();

    public string Log => string.Join('\n', from each in started from line in each.Copy.Printed.Split('\n') select $"{each.Node}: {line}");

    public string Url(string node) => $"http://127.0.0.1:{ports[3 + Array.IndexOf(Names, node)]}";

    public async Task StartAllAsync(params string[] options)
    {
        Array.ForEach(Names, node => Start(node, options));
        await Task.WhenAll(Names.Select(ReadyAsync));
    }

    public void Start(string node, params string[] options)
    {
        var members = Names.Select((name, i) => $"--Paxos:Members:{name}=127.0.0.1:{ports[i]}");
        string[] own = [$"--Paxos:Node={node}", $"--Paxos:DataDirectory={node}", $"--urls={Url(node)}", $"--OperatorToken={Token}"];
        started.Enqueue((node, running[node] = Run("orders.dll", [.. members, .. own, .. options])));
    }

    public Task ReadyAsync(string node) => UntilAsync(async () => await Http.GetStringAsync($"{Url(node)}/ready") == "Healthy");

    public async Task TerminateAsync(string node)
    {
        Assert.True(await running[node].SignalAsync("TERM") == 0, Log);
        await KillAsync(node);
    }

    public async Task KillAsync(string node)
    {
        await running[node].DisposeAsync();
        running.Remove(node);
    }

    public async Task<string> ClaimAsync(string node, string order, string worker)
    {
        using var response = await Http.PostAsync($"{Url(node)}/orders/{order}/claim/{worker}", null);
        var text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? text : $"{(int)response.StatusCode} {text}";
    }

    public Task<Truck?> TruckAsync(string node) => Http.GetFromJsonAsync<Truck>($"{Url(node)}/truck");

    /// <summary>Runs the CLI against all copies, and returns what it has printed.</summary>
    public async Task<string> PaxosAsync(string arguments, int exitCode = 0, string token = Token)
    {
        var endpoints = string.Join(',', Names.Select(node => $"{Url(node)}/paxos"));
        await using var cli = Run("paxos.dll", arguments.Split(' '), ("PAXOS_ENDPOINTS", endpoints), ("PAXOS_TOKEN", token));
        var exited = await cli.ExitAsync();
        Assert.True(exited == exitCode, $"paxos {arguments} exited with {exited}: {cli.Printed}\n{Log}");
        return cli.Printed;
    }

    public async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        for (var since = Stopwatch.StartNew(); since.Elapsed < Bound; await timer.WaitForNextTickAsync())
        {
            try
            {
                if (await condition())
                    return;
            }
            catch (HttpRequestException)
            {
                // The copy does not serve yet.
            }
        }
        Assert.Fail($"The condition was never met.\n{Log}");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in running.Keys.ToList())
            await KillAsync(node);
        Http.Dispose();
        directory.Dispose();
    }

    private RunningProgram Run(string program, string[] arguments, params IEnumerable<(string, string?)> environment) =>
        new(["dotnet", Path.Combine(AppContext.BaseDirectory, program), .. arguments], Folder, environment) { ExitTimeout = Bound };
}
