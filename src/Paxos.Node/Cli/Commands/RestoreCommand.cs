using System.CommandLine;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.Protocol;

namespace Paxos.Node.Cli;

/// <summary><c>paxos restore</c></summary>
internal static class RestoreCommand
{
    public static Command Create()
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

    /// <param name="file">Null: the user has typed <c>-</c>.</param>
    private static async Task<int> RestoreAsync(
        string? file, string id, string data, string? cluster, string? protocol, RestoreOptions options, JournalDatabase? database,
        Terminal console, CancellationToken ct)
    {
        NodeIds.Check(id, "--id");
        try
        {
            NewDirectory.Require(data);
            console.Progress.Show($"restoring {file ?? "the standard input"}");
            await using var backup = await BackupSource.OpenAsync(file, console.Process, ct);
            var summary = await PaxosBackup.RestoreAsync(
                Platform.Real, backup, file ?? "on the standard input", data, options, new NodeId(id), cluster, protocol, ct);
            await console.Output.WriteLineAsync($"{data} has {BackupCommand.Describe(summary)}.");
            await BackupCommand.WarnAsync(summary, console.Error);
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
}
