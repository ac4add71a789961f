using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Paxos.Actors;
using Paxos.Actors.Backups;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.Node.Primitives;
using Paxos.Protocol;

namespace Paxos.Node.Cli;

/// <summary><c>paxos backup</c> and <c>paxos restore</c></summary>
internal static class BackupCommands
{
    public static Command Backup()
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

    public static Command Restore()
    {
        var file = new StreamArgument("FILE") { Description = "A file that 'paxos backup' has made, or - for the standard input" };
        var id = new Option<string>("--id") { Description = "Id of the new cluster's first node", HelpName = "ID", Required = true };
        var data = new PathOption("--data") { Description = "New directory for the node's data", HelpName = "DIR", Required = true };
        var protocol = ProtocolOption.Create(" [default: as before]");
        var config = new JournalOption("The new node's settings, to put its journal into their database, which must be empty");
        var succession = new SuccessionOptions();
        var command = new Command("restore", "Make the first node of a new cluster from a backup")
        {
            file, id, data, succession.Cluster, succession.Replace, protocol, config.Option, succession.Grace, succession.Floor,
        };
        command.SetAction((parsed, ct) => RestoreAsync(
            file.ReadPath(parsed),
            parsed.GetRequiredValue(id),
            parsed.GetRequiredValue(data),
            parsed.GetValue(succession.Cluster),
            parsed.GetValue(protocol),
            succession.Read(parsed),
            config.Read(parsed),
            Terminal.Of(parsed),
            ct));
        return command;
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

    /// <param name="file">Null: the user has typed <c>-</c>.</param>
    private static async Task<int> RestoreAsync(
        string? file, string id, string data, string? cluster, string? protocol, RestoreOptions options, JournalDatabase? database,
        Terminal console, CancellationToken ct)
    {
        if (!NodeId.IsValid(id))
            throw new UsageException($"--id: '{id}' is no node id: 1 to {NodeId.MaxLength} characters of a-z A-Z 0-9 - _ .");
        try
        {
            NewDirectory.Require(data);
            console.Progress.Show($"restoring {file ?? "the standard input"}");
            await using var backup = await BackupSource.OpenAsync(file, console.Process, ct);
            var summary = await PaxosBackup.RestoreAsync(
                Platform.Real, backup, file ?? "on the standard input", data, options, new NodeId(id), cluster, protocol, ct);
            await console.Output.WriteLineAsync($"{data} has {Describe(summary)}.");
            await WarnAsync(summary, console.Error);
            await console.Output.WriteLineAsync(SuccessionOptions.Describe(options, cluster));
            if (database is not null)
                await console.Output.WriteLineAsync(MoveJournal(data, database));
            await console.Output.WriteLineAsync(RecoverCommand.NextStep(new NodeId(id)));
            return ExitCode.Done;
        }
        catch (ArgumentException e)
        {
            throw SuccessionOptions.Refusal(e);
        }
        catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException or PaxosConfigurationException)
        {
            var hint = e is UnauthorizedAccessException ? $" {AccessHints.ToFill(data)}" : "";
            await console.Error.WriteLineAsync($"paxos restore: {e.Message}{hint}");
            return ExitCode.Refused;
        }
    }

    private static string MoveJournal(string data, JournalDatabase database)
    {
        try
        {
            new DatabaseMove(data, database).ToDatabase();
            return $"The journal is in {database.Name}.";
        }
        catch (PaxosConfigurationException e)
        {
            throw new PaxosConfigurationException(
                $"{e.Message} The restore of {data} is complete. After the correction, run {StorageFault.MoveCommand(data, "database")}.");
        }
    }

    private static async Task WarnAsync(BackupSummary summary, TextWriter error)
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

    private static string Describe(BackupSummary summary) => string.Create(
        CultureInfo.InvariantCulture,
        $"the state of {summary.Groups} replicated {(summary.Groups == 1 ? "log" : "logs")} and {summary.Decisions} {(summary.Decisions == 1 ? "decision" : "decisions")} of cluster {summary.Cluster}");
}
