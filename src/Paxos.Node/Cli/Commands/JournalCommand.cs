using System.CommandLine;
using Paxos.Actors.Offline;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;

namespace Paxos.Node.Cli;

/// <summary><c>paxos journal</c></summary>
internal static class JournalCommand
{
    private const string Segments = "segments";
    private const string Database = "database";

    public static Command Create() => new("journal", "Change how a node stores its logs") { Move() };

    private static Command Move()
    {
        var directory = new PathArgument("DIRECTORY") { Description = "Data directory of a node that is not running" };
        var to = new ChoiceOption(
            "--to", "journal", "segments (faster), sqlite or database", Segments, "sqlite", Database)
        {
            Required = true,
        };
        var config = new JournalOption("The node's settings, with the database that the journal moves to or from");
        var command = new Command("move", "Move the logs of a stopped node to segments, its SQLite file or a database")
        {
            directory, to, config.Option,
        };
        command.SetAction(async parsed =>
        {
            var console = parsed.InvocationConfiguration;
            var path = parsed.GetRequiredValue(directory);
            if (!Directory.Exists(path))
                throw new UsageException($"there is no directory {path}.");
            var (toSegments, toDatabase) = (parsed.GetValue(to) == Segments, parsed.GetValue(to) == Database);
            using var database = config.Read(parsed);
            if (toDatabase && database is null)
                throw new UsageException("--to database needs --config with the settings of a journal in PostgreSQL or MariaDB.");
            var target = Path.GetFullPath(Path.Combine(path, toSegments ? DataDirectory.Segments : DataDirectory.JournalName));
            long? moved;
            try
            {
                if (toDatabase)
                {
                    moved = new DatabaseMove(path, database!).ToDatabase();
                    target = database!.Name;
                }
                else
                {
                    var copied = database is null ? null : new DatabaseMove(path, database).ToFile();
                    moved = JournalMove.Run(path, toSegments, Platform.Real) ?? copied;
                }
            }
            // .NET reports some errors of a disk with other types, for example a file that is too large as ArgumentOutOfRangeException.
            catch (Exception e)
            {
                await console.Error.WriteLineAsync(Printable.Line($"paxos journal move: {e.Message} This command has lost no record."));
                return ExitCode.Refused;
            }
            await console.Output.WriteLineAsync(Printable.Line(
                moved is null ? $"The logs are in {target} already." : FormattableString.Invariant($"Moved {moved} records to {target}.")));
            if (database is not null && !toDatabase)
                await console.Output.WriteLineAsync("Remove the database from the node's settings before you start the node.");
            return ExitCode.Done;
        });
        return command;
    }
}
