using System.Diagnostics;
using System.Text.Json;

namespace Paxos.Samples.Cluster;

/// <summary>The process of one node. Its log is the file ID.log in the directory of the cluster.</summary>
internal sealed class NodeProcess : IDisposable
{
    private readonly Process process;
    private readonly Action<string> say;
    private readonly StreamWriter log;

    public NodeProcess(char id, string directory, Ports ports, string seeds, Action<string> say)
    {
        Id = id;
        this.say = say;
        log = new StreamWriter(Path.Combine(directory, $"{id}.log"), append: true) { AutoFlush = true };
        var self = Environment.ProcessPath!;
        string[] first = Path.GetFileNameWithoutExtension(self) == "dotnet" ? [typeof(NodeProcess).Assembly.Location] : [];
        process = Process.Start(new ProcessStartInfo(self, [.. first, "node", $"{id}", directory, $"{ports.First}", seeds])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        process.OutputDataReceived += (_, line) => Hear(line.Data);
        process.BeginOutputReadLine();
    }

    public char Id { get; }

    /// <summary>The node's last report about the cluster.</summary>
    public NodeView View { get; private set; } = new("", "", "", HoldsLease: false);

    public bool HasEnded => process.HasExited;

    /// <summary>Kills the process like kill -9.</summary>
    public void Kill()
    {
        process.Kill();
        process.WaitForExit();
    }

    public void Dispose()
    {
        if (!process.HasExited)
            Kill();
        process.Dispose();
        log.Dispose();
    }

    private void Hear(string? line)
    {
        if (line is null)
        {
            say($"{Id}: This node has ended.");
        }
        else if (line.StartsWith(ClusterNode.SaysMark, StringComparison.Ordinal))
        {
            say($"{Id}: {line[ClusterNode.SaysMark.Length..]}");
        }
        else if (line.StartsWith(ClusterNode.ViewMark, StringComparison.Ordinal))
        {
            var before = View;
            View = JsonSerializer.Deserialize<NodeView>(line[ClusterNode.ViewMark.Length..])!;
            if ((View.Members, View.Unreachable) != (before.Members, before.Unreachable))
                say($"{Id}: The members are {View.Members}.{(View.Unreachable == "" ? "" : $" I cannot reach {View.Unreachable}.")}");
            if (View.HoldsLease && !before.HoldsLease)
                say($"{Id}: My side has got the lease, so it goes on.");
        }
        if (line is not null)
            log.WriteLine(line);
    }
}
