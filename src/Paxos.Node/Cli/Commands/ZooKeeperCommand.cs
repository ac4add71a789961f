using System.CommandLine;
using System.Text.Json;
using Paxos.ZooKeeper;
using Paxos.ZooKeeper.Apache;

namespace Paxos.Node.Cli;

/// <summary><c>paxos zookeeper import DIRECTORY</c></summary>
internal static class ZooKeeperCommand
{
    private const int ProgressBytes = 64 * 1024 * 1024;

    public static Command Create()
    {
        var directory = new PathArgument("DIRECTORY") { Description = "The dataDir of a server that is stopped, or a copy" };
        var logs = new PathOption("--logs") { Description = "The dataLogDir, if zoo.cfg has one", HelpName = "DIRECTORY" };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only read the directory, and print what it has and what will not work" };
        return new Command("zookeeper", "Move from Apache ZooKeeper")
        {
            ClientCommand.Create(
                "import",
                "Copy the znodes of an Apache ZooKeeper ensemble into a new cluster",
                [directory, logs, dryRun],
                async (parsed, run, ct) =>
                {
                    var data = Checked("DIRECTORY", parsed.GetRequiredValue(directory));
                    run.Terminal.Progress.Show($"reading {data}");
                    if (await ReadAsync(run, data!, Checked("--logs", parsed.GetValue(logs))) is not { } stored)
                        return ExitCode.Refused;
                    var warnings = await ReportAsync(run, stored, ct);
                    return parsed.GetValue(dryRun) ? ExitCode.Done : await SendAsync(run, stored, warnings, ct);
                }),
        };
    }

    private static string? Checked(string name, string? directory) =>
        directory is null || Directory.Exists(directory)
            ? directory
            : throw new UsageException($"{name}: there is no directory '{directory}'.");

    // Null: the directory cannot be imported.
    private static async Task<StoredEnsemble?> ReadAsync(ClientRun run, string directory, string? logs)
    {
        try
        {
            if (RunningServer.Uses(directory) || (logs is not null && RunningServer.Uses(logs)))
            {
                throw new ImportException(
                    "A server is using this directory. Stop all servers of the ensemble first. Otherwise, later changes would be lost.");
            }
            return new DataDirectory(directory, logs, warning => run.Error.WriteLine($"{run.Name}: {warning}")).Read();
        }
        catch (Exception e) when (e is ImportException or IOException or UnauthorizedAccessException)
        {
            await run.Error.WriteLineAsync($"{run.Name}: {e.Message} Nothing was imported.");
            return null;
        }
    }

    // Returns the number of warnings.
    private static async Task<int> ReportAsync(ClientRun run, StoredEnsemble stored, CancellationToken ct)
    {
        using var node = run.Connect();
        var target = await new ImportClient(node, run.Endpoints).TargetAsync(ct);
        var warnings = ImportCheck.Warnings(stored, target ?? ImportTarget.Of(new ZooKeeperOptions()));
        var report = new ImportReport(
            stored.Snapshot, stored.Logs, $"0x{stored.LastZxid:x}", stored.Tree.Count, stored.Sessions, stored.Ephemerals, warnings);
        await run.Output.WriteLineAsync(run.Json
            ? JsonSerializer.Serialize(report, ReportJson.Indented.ImportReport)
            : $"Read {report.Snapshot ?? "no snapshot"} and {report.Logs} transaction logs, up to zxid {report.LastZxid}: "
                + $"{report.Znodes} znodes.\nLeft out {report.Sessions} sessions and their {report.Ephemerals} ephemeral znodes.");
        foreach (var warning in warnings)
            await run.Error.WriteLineAsync($"{run.Name}: warning: {Printable.Line(warning)}");
        if (target is null)
            await run.Error.WriteLineAsync($"{run.Name}: no node has told its settings, so the check assumed the defaults, and left out the quota.");
        return warnings.Count;
    }

    private static async Task<int> SendAsync(ClientRun run, StoredEnsemble stored, int warnings, CancellationToken ct)
    {
        var told = 0L;
        using var node = run.Connect();
        var (outcome, isLast) = await new ImportClient(node, run.Endpoints).SendAsync(
            stored,
            sent =>
            {
                run.Terminal.Progress.Show(() => $"importing: {sent / 1e6:N1} MB sent");
                if (run.Json || sent - told < ProgressBytes)
                    return;
                told = sent;
                run.Output.WriteLine($"Sent {sent / 1024 / 1024} MiB.");
            },
            ct);
        switch (outcome.Answer)
        {
            case Answer.Imported:
                if (!run.Json)
                    await run.Output.WriteLineAsync($"Done. Clients can use the znodes now{(warnings > 0 ? ", except as the warnings above say" : "")}.");
                return ExitCode.Done;
            case Answer.NotChanged refused:
                await run.Error.WriteLineAsync($"{run.Name}: {refused.Detail} Nothing was imported.");
                return ExitCode.Refused;
            default:
                // Without the last part, the cluster forgets the others.
                return await run.FailAsync(
                    outcome.ExitCode == ExitCode.Unknown && !isLast ? outcome with { ExitCode = ExitCode.Refused } : outcome,
                    "it is not known whether the znodes were imported. If they were, clients see all of them:",
                    "nothing was imported, for certain. Try again later:");
        }
    }
}
