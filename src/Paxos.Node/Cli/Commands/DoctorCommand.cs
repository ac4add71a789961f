using System.CommandLine;
using System.Data.Common;
using System.Globalization;
using System.Text.Json;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Settings;
using Paxos.Actors.Storage;
using Paxos.Protocol;

namespace Paxos.Node.Cli;

/// <summary><c>paxos doctor</c></summary>
internal static class DoctorCommand
{
    private const string Elsewhere = "elsewhere";
    private const string BackupHint = " To check a backup, restore it to a new directory with 'paxos restore --cluster trial'.";

    private static readonly string[] Heading = ["GROUP", "PROTOCOL", "SNAPSHOTS", "SLOT", "BALLOT/TERM", "LAST WRITE"];

    public static Command Create()
    {
        var directory = new PathArgument("DIRECTORY") { Description = "Data directory of a node that is not running" };
        var json = new Option<bool>("--json") { Description = "Print JSON" };
        var config = new JournalOption("The node's settings, if its journal is in a database");
        var command = new Command("doctor", "Show what a data directory has, and check all of it. Nothing is changed")
        {
            directory, json, config.Option,
        };
        command.SetAction(async (parsed, ct) =>
        {
            var console = parsed.InvocationConfiguration;
            var path = parsed.GetRequiredValue(directory);
            if (!Directory.Exists(path))
            {
                var hint = path == Paths.StandardStream || File.Exists(path) ? BackupHint : "";
                throw new UsageException($"there is no directory {path}.{hint}");
            }
            using var database = config.Read(parsed);
            try
            {
                var report = await Task.Run(() => Examine(path, database), ct);
                var lines = parsed.GetValue(json) ? [JsonSerializer.Serialize(report, ReportJson.Indented.DoctorReport)] : Lines(report).Select(Printable.Line);
                foreach (var line in lines)
                    await console.Output.WriteLineAsync(line);
                return report.Problems.Count == 0 ? ExitCode.Done : ExitCode.Refused;
            }
            // The exit code 1 would say that the data is damaged.
            catch (Exception e) when (e is TemporaryFileException || StorageFault.IsDiskFull(e))
            {
                throw new UsageException((e as TemporaryFileException ?? new TemporaryFileException(e)).Message);
            }
            catch (PaxosConfigurationException e) when (database is not null && e.InnerException is DbException or ArgumentException)
            {
                throw new UsageException(e.Message);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or PaxosConfigurationException)
            {
                await console.Error.WriteLineAsync($"paxos doctor: {e.Message}");
                return ExitCode.Refused;
            }
        });
        return command;
    }

    private static DoctorReport Examine(string directory, JournalDatabase? database)
    {
        // SQLite changes the files of a journal when it opens them, so it gets a copy.
        var scratch = TemporaryFiles.NewDirectory("paxos-doctor-");
        try
        {
            using var node = OfflineNode.Open(directory, scratch.FullName, database);
            return new DoctorReport(
                Path.GetFullPath(directory),
                node.Format,
                node.Identity.Cluster,
                node.Identity.Node.ToString(),
                node.Identity.Incarnation.ToString(),
                node.IsFormed,
                node.Members?.Epoch,
                [.. node.Members?.Everyone.Select(member => member.ToString()) ?? []],
                node.JournalBytes,
                node.Records,
                node.IsJournalElsewhere ? Elsewhere : node.Database is not null ? "database" : node.HasSegments ? "segments" : "sqlite",
                node.Decisions?.Count,
                [.. node.Logs.Select(Describe)],
                [.. node.Problems.Where(problem => problem.IsDamage).Select(problem => new DoctorProblem(problem.What, problem.WayOut))],
                [.. node.Decisions?.Store.Retired.Items.Select(range => new DoctorRange(range.Prefix, range.Below)) ?? []],
                [.. KeptStates.In(Path.GetFullPath(directory), node.Identity.Cluster).Select(Describe)]);
        }
        finally
        {
            scratch.Delete(recursive: true);
        }
    }

    private static DoctorNotice Describe(KeptStates.Finding kept) => new(kept.Path, $"{kept.Path} {kept.Meaning}", kept.WayOut);

    private static DoctorGroup Describe(OfflineLog log) => new(
        log.Group.ToString(),
        log.ProtocolName,
        [.. log.Snapshots.Where(snapshot => snapshot.State is not null).Select(snapshot => snapshot.Slot)],
        log.Through,
        log.Ballot == Ballot.None ? null : log.ProtocolName == ProtocolNames.Raft ? log.Ballot.Round.ToString(CultureInfo.InvariantCulture) : log.Ballot.ToString(),
        log.LastWrite);

    private static IEnumerable<string> Lines(DoctorReport report)
    {
        yield return $"{report.Directory} belongs to node {report.Node} of cluster {report.Cluster}.";
        yield return "";
        yield return Invariant($"Format       {report.Format}");
        yield return $"Incarnation  {report.Incarnation}";
        yield return report.LogsIn == Elsewhere ? "Members      in the journal"
            : report.Formed ? Invariant($"Members      {string.Join(", ", report.Members)} (configuration {report.Configuration})")
            : "Members      none, because the node has never taken part in its cluster";
        yield return report.LogsIn == Elsewhere
            ? "Journal      elsewhere, for example in PostgreSQL. It is not checked without --config"
            : Invariant($"Journal      {report.JournalBytes} bytes, {report.Records} records, logs in {report.LogsIn}");
        yield return Invariant($"Decisions    {report.Decisions ?? 0}");
        foreach (var (prefix, below) in report.Retired)
            yield return Printable.Line($"Retired      {new Protocol.SingleDecree.RetiredRange(prefix, below)}");
        yield return "";
        foreach (var line in StatusTable.Align([Heading, .. report.Groups.Select(Row)]))
            yield return line;
        yield return "";
        yield return report.Problems.Count == 0 ? "Everything was read, and nothing is damaged." : "Problems:";
        foreach (var problem in report.Problems)
        {
            yield return $"- {problem.Problem}";
            yield return $"  What to do: {problem.WayOut}";
        }
        if (report.Notices.Count == 0)
            yield break;
        yield return "";
        yield return "Notices:";
        foreach (var notice in report.Notices)
        {
            yield return $"- {notice.Notice}";
            yield return $"  What to do: {notice.WayOut}";
        }
    }

    private static string[] Row(DoctorGroup group) =>
    [
        group.Group,
        group.Protocol,
        group.Snapshots.Count == 0 ? "-" : string.Join(", ", group.Snapshots),
        Invariant($"{group.Slot}"),
        group.Ballot ?? "-",
        group.LastWrite is { } at ? Invariant($"{at.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC") : "-",
    ];

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
