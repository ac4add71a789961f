using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Paxos.Samples.Orders;

/// <summary>Runs three copies of the service on this machine. In production, that is the job of your orchestrator.</summary>
internal static class ThreeCopies
{
    public static async Task<int> RunAsync(string[] args)
    {
        var copies = "abc".Select((node, i) => Start(node, $"http://127.0.0.1:{8181 + i}", args)).ToList();
        // The terminal sends Ctrl-C to the copies too.
        Console.CancelKeyPress += (_, press) => press.Cancel = true;
        using var onTerm = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => copies.ForEach(copy => copy.Kill()));
        await Task.WhenAll(copies.Select(copy => copy.WaitForExitAsync()));
        return copies.TrueForAll(copy => copy.ExitCode == 0) ? 0 : 1;
    }

    private static Process Start(char node, string url, string[] args)
    {
        var program = typeof(ThreeCopies).Assembly.Location;
        // A new copy keeps its data outside the content root, which ASP.NET Core watches.
        var data = Directory.Exists($"data-{node}") ? $"data-{node}" : $"../orders-data/{node}";
        var copy = Process.Start("dotnet", [program, $"--Paxos:Node={node}", $"--Paxos:DataDirectory={data}", "--urls", url, .. args]);
        Console.WriteLine($"Copy {node} is process {copy.Id}, at {url}");
        return copy;
    }
}
