using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Http.Json;
using Paxos.Samples.Orders;

namespace Paxos.Samples.Tests.Orders;

/// <summary>Three processes of the order service.</summary>
internal sealed class OrderCopies : IAsyncDisposable
{
    public const string Token = "secret";
    public static readonly string[] Names = ["a", "b", "c"];

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private readonly int[] ports = FreePorts.Take(6);
    private readonly Dictionary<string, Process> running = [];
    private readonly ConcurrentQueue<string> log = [];
    private readonly TemporaryDirectory directory = new();

    public string Folder => directory.Path;

    public HttpClient Http { get; } = new();

    public string Log => string.Join('\n', log);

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
        var process = running[node] = Process.Start(Command("orders.dll", [.. members, .. own, .. options]))!;
        process.OutputDataReceived += (_, line) => log.Enqueue($"{node}: {line.Data}");
        process.ErrorDataReceived += (_, line) => log.Enqueue($"{node}: {line.Data}");
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public Task ReadyAsync(string node) => UntilAsync(async () => await Http.GetStringAsync($"{Url(node)}/ready") == "Healthy");

    public async Task TerminateAsync(string node)
    {
        using var kill = Process.Start("sh", ["-c", $"kill {running[node].Id}"]);
        await running[node].WaitForExitAsync().WaitAsync(Bound);
        Assert.True(running[node].ExitCode == 0, Log);
        await KillAsync(node);
    }

    public async Task KillAsync(string node)
    {
        using var process = running[node];
        running.Remove(node);
        process.Kill();
        await process.WaitForExitAsync();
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
        var command = Command("paxos.dll", arguments.Split(' '));
        command.Environment["PAXOS_ENDPOINTS"] = string.Join(',', Names.Select(node => $"{Url(node)}/paxos"));
        command.Environment["PAXOS_TOKEN"] = token;
        using var process = Process.Start(command)!;
        var printed = string.Concat(await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync()));
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == exitCode, $"paxos {arguments} exited with {process.ExitCode}: {printed}\n{Log}");
        return printed;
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

    private ProcessStartInfo Command(string program, string[] arguments) =>
        new("dotnet", [Path.Combine(AppContext.BaseDirectory, program), .. arguments])
        {
            WorkingDirectory = Folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
}
