using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Paxos.Actors;
using Paxos.Actors.Backups;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos backup</c></summary>
internal static class BackupCommand
{
    public static Command Create()
    {
        var file = new StreamArgument("FILE") { Description = "A new file for the copy, or - for the standard output" };
        var overwrite = new Option<bool>("--overwrite") { Description = "Replace FILE if it exists, after the new backup is checked" };
        return ClientCommand.Create(
            "backup",
            "Copy all data of a running cluster to a file",
            [file, overwrite],
            async (parsed, run, ct) =>
            {
                var path = file.ReadPath(parsed);
                Paths.CheckNewFile(file.Name, path);
                if (path is null)
                    DoubtfulInput.Unused(parsed, "on the standard output", overwrite);
                using IBackupTarget target = path is null
                    ? new OutputTarget(run.Terminal.Process)
                    : new FileTarget(path, parsed.GetValue(overwrite));
                return await BackUpAsync(run, target, path, ct);
            });
    }

    /// <param name="path">Null: the standard output.</param>
    private static async Task<int> BackUpAsync(ClientRun run, IBackupTarget target, string? path, CancellationToken ct)
    {
        using var node = run.Connect();
        var client = new BackupClient(node, run.Endpoints);
        run.Terminal.Progress.Show(() => $"copying: {client.Bytes / 1e6:N1} MB so far");
        Outcome outcome;
        try
        {
            outcome = await client.FetchAsync(target.Draft, ct);
            if (outcome.Answer is Answer.Copied copied && File.Exists(path) && WhatWouldBeLost(copied.Summary, target.Draft, path) is { } lack)
            {
                await run.Error.WriteLineAsync($"{run.Name}: {path} was kept, because this backup {lack}. Save it under another name.");
                return ExitCode.Refused;
            }
            if (outcome.Answer is Answer.Copied)
                await target.PublishAsync(ct);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            await run.Error.WriteLineAsync($"{run.Name}: the backup could not be saved: {target.Explain(e)}");
            return e is ClosedPipeException ? ExitCode.BrokenPipe : ExitCode.Refused;
        }
        if (outcome.Answer is not Answer.Copied { Summary: var summary })
            return await run.FailAsync(outcome, "no complete backup was made:", "no backup was made:");
        var report = new BackupReport(
            path ?? Paths.StandardStream,
            summary.Cluster,
            summary.Groups,
            summary.Decisions,
            client.Bytes,
            [.. summary.OmittedGroups],
            summary.IsPossiblyIncomplete);
        // The JSON has the same facts, and must be alone in its stream.
        if (path is not null || !run.Json)
            await WarnAsync(summary, run.Error);
        await (path is null ? run.Error : run.Output).WriteLineAsync(run.Json
            ? JsonSerializer.Serialize(report, TerminalJson.Indented.BackupReport)
            : string.Create(CultureInfo.InvariantCulture, $"{path ?? "standard output"}: {report.Bytes} bytes with {Describe(summary)}."));
        return ExitCode.Done;
    }

    private static string? WhatWouldBeLost(BackupSummary summary, Stream draft, string oldFile)
    {
        if (summary.IsPossiblyIncomplete)
            return "may lack the last writes";
        using var fresh = BackupFile.Open(draft);
        List<string> lacking;
        try
        {
            using var stream = File.OpenRead(oldFile);
            using var old = BackupFile.Open(stream);
            lacking = [.. old.Contents.Groups.Except(fresh.Contents.Groups)];
        }
        catch (FileNotFoundException)
        {
            // The name is a link to a file that does not exist yet.
            return null;
        }
        // An unreadable file may still be the only copy of an omitted group.
        catch (Exception e) when (e is InvalidDataException or UnauthorizedAccessException)
        {
            lacking = [.. summary.OmittedGroups];
        }
        return lacking.Count > 0 ? $"lacks the data of {string.Join(", ", lacking)}" : null;
    }

    public static async Task WarnAsync(BackupSummary summary, TextWriter error)
    {
        if (summary.IsPossiblyIncomplete)
            await error.WriteLineAsync($"Warning: {BackupContents.IncompleteWarning}");
        if (summary.OmittedGroups.Count > 0)
            await error.WriteLineAsync(OmissionWarning(summary.OmittedGroups, summary.IsPossiblyIncomplete));
    }

    /// <param name="isLastCopy">True for the backup of a node that had lost its files, which needs no quorum.</param>
    internal static string OmissionWarning(IEnumerable<string> groups, bool isLastCopy) =>
        $"Warning: the backup lacks these groups, which were {(isLastCopy ? "not running on its node" : "pending or no longer hosted")}: "
        + $"{string.Join(", ", groups)}.";

    public static string Describe(BackupSummary summary) => string.Create(
        CultureInfo.InvariantCulture,
        $"the state of {summary.Groups} replicated {(summary.Groups == 1 ? "log" : "logs")} and {summary.Decisions} {(summary.Decisions == 1 ? "decision" : "decisions")} of cluster {summary.Cluster}");
}
