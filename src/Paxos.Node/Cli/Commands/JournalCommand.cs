using System.CommandLine;
using Paxos.Actors.Offline;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;

namespace Paxos.Node.Commands;

/// <summary><c>paxos journal</c></summary>
internal static class JournalCommand
{
    private const string Segments = "segments";

    public static Command Create() => new("journal", "Change how a node stores its logs") { Move() };

    private static Command Move()
    {
        var directory = new PathArgument("DIRECTORY") { Description = "Data directory of a node that is not running" };
        var to = new ChoiceOption("--to", "journal", "segments (faster) or sqlite (older versions can read it)", Segments, "sqlite") { Required = true };
        var command = new Command("move", "Move the logs of a stopped node to segments, or back to its SQLite file") { directory, to };
        command.SetAction(async parsed =>
        {
            var console = parsed.InvocationConfiguration;
            var path = parsed.GetRequiredValue(directory);
            if (!Directory.Exists(path))
                throw new UsageException($"there is no directory {path}.");
            var toSegments = parsed.GetValue(to) == Segments;
            var target = Path.GetFullPath(Path.Combine(path, toSegments ? DataDirectory.Segments : DataDirectory.JournalName));
            long? moved;
            try
            {
                moved = JournalMove.Run(path, toSegments, Platform.Real);
            }
            // .NET reports some errors of a disk with other types, for example a file that is too large as ArgumentOutOfRangeException.
            catch (Exception e)
            {
                await console.Error.WriteLineAsync(Printable.Line($"paxos journal move: {e.Message} This command has lost no record."));
                return ExitCode.Refused;
            }
            await console.Output.WriteLineAsync(Printable.Line(
                moved is null ? $"The logs are in {target} already." : FormattableString.Invariant($"Moved {moved} records to {target}.")));
            return ExitCode.Done;
        });
        return command;
    }
}
