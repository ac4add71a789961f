using System.CommandLine;
using System.Globalization;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Storage;
using Paxos.Protocol;

namespace Paxos.Node.Cli;

/// <summary><c>paxos recover</c></summary>
internal static class RecoverCommand
{
    public static Command Create()
    {
        var directory = new PathArgument("DIRECTORY") { Description = "Data directory of a node that is left of the old cluster. It stays as it is" };
        var data = new PathOption("--data") { Description = "New directory for the new cluster's first node", HelpName = "DIR", Required = true };
        var id = new Option<string?>("--id") { Description = "Id of that node [default: the id of the old node]", HelpName = "ID" };
        var partial = new Option<bool>("--partial") { Description = "Go on without the parts of the directory that are damaged" };
        var undecided = new Option<bool>("--leave-undecided")
        {
            Description = "Leave out the decisions whose values the node had only accepted. Other voters may have decided them otherwise",
        };
        var config = new JournalOption("The old node's settings, if its journal is in a database. The database stays as it is");
        var succession = new SuccessionOptions();
        var command = new Command("recover", "Begin a new cluster with the data of one node, when the majority of the disks is lost")
        {
            directory, data, id, succession.Cluster, succession.Replace, partial, undecided, config.Option,
            succession.Grace, succession.Floor,
        };
        command.SetAction(async (parsed, ct) =>
        {
            var console = Terminal.Of(parsed);
            var (from, to) = (parsed.GetRequiredValue(directory), parsed.GetRequiredValue(data));
            if (parsed.GetValue(id) is { } given)
                NodeIds.Check(given, "--id");
            if (!Directory.Exists(from))
                throw new UsageException($"there is no directory {from}.");
            var node = parsed.GetValue(id) is { } chosen ? new NodeId(chosen) : (NodeId?)null;
            var (options, leavesUndecided) = (succession.Read(parsed), parsed.GetValue(undecided));
            var cluster = parsed.GetValue(succession.Cluster);
            using var database = config.Read(parsed);
            try
            {
                console.Progress.Show($"recovering from {from}");
                var old = await ClusterRecovery.RunAsync(
                    from, to, node, cluster, parsed.GetValue(partial), options,
                    platform: null, leavesUndecided, database, ct);
                var lines = Statement(old, to, leavesUndecided).Append(SuccessionOptions.Describe(options, cluster));
                if (database is not null)
                {
                    lines = lines.Append(
                        $"The new journal is in {to}. To keep it in a database, name an empty one in the node's settings, and first run "
                        + $"{StorageFault.MoveCommand(to, "database")}.");
                }
                foreach (var line in lines.Append(NextStep(node ?? old.Identity.Node)))
                    await console.Output.WriteLineAsync(line);
                return ExitCode.Done;
            }
            catch (ArgumentException e)
            {
                throw SuccessionOptions.Refusal(e);
            }
            catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException or PaxosConfigurationException)
            {
                await console.Error.WriteLineAsync($"paxos recover: {e.Message}");
                return ExitCode.Refused;
            }
        });
        return command;
    }

    /// <summary>Says what the new cluster has, and what may be missing.</summary>
    internal static IEnumerable<string> Statement(OfflineNode old, string directory, bool leavesUndecided = false)
    {
        yield return $"{directory} has what node {old.Identity.Node} had of cluster {old.Identity.Cluster}:";
        foreach (var log in old.Logs)
        {
            var time = log.LastWrite is { } at ? Invariant($", the last one from {at.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC") : "";
            yield return Invariant($"- group {log.Group}: all writes up to slot {log.Through}{time}");
        }
        var leftOut = leavesUndecided ? old.UnsureDecisions.Count : 0;
        var decisions = (old.Decisions?.Count ?? 0) - leftOut;
        yield return Invariant($"- {decisions} {(decisions == 1 ? "decision" : "decisions")}");
        if (leftOut == 0 && old.Decisions is { Open.Count: > 0 and var open })
            yield return Invariant($"  Node {old.Identity.Node} had accepted {open} of them without hearing that they were decided. They are decided now.");
        yield return $"Missing: all writes and decisions that node {old.Identity.Node} had not received when it stopped.";
        if (old.Decisions is { Store: { Retired.IsEmpty: false } or { Loss: not null } })
            yield return "Missing: all retirements that this node had not received, or has lost. Their names are open again: repeat them.";
        if (old.Decisions is not null && !old.HasAllDecisions)
            yield return "Missing: decisions from before this node had a vote, because it had not taken over all of them.";
        if (old.Decisions is { Unnamed: > 0 })
            yield return "Missing: some decisions with long names, because this node knew only their values.";
        foreach (var problem in old.Problems.Where(problem => problem.Loses is not null))
            yield return $"Missing: {problem.Loses}. {problem.What}";
        if (old.Shapes.Damage is { } damage)
            yield return $"Missing: the record of the app's commands, so start the release that the old node ran last. {damage}";
        foreach (var line in Names("These names have lost their values, and are undecided now:", old.Decisions?.Lost ?? []))
            yield return line;
        var unsure = leavesUndecided
            ? $"These names are undecided now, although the old cluster may have decided them. "
                + $"Node {old.Identity.Node} had only accepted a value:"
            : "Check these decisions. The other voters may have chosen other values. To leave them undecided, run the command again with "
                + "--leave-undecided and an empty directory, before you start the node:";
        foreach (var line in Names(unsure, old.UnsureDecisions))
            yield return line;
        foreach (var log in old.Logs)
        {
            if (log.Detached > 0)
                yield return Invariant($"Missing: some later writes up to slot {log.Detached} of group {log.Group}. The node had them, but not slot {log.Through + 1} before them.");
            if (log.Doubtful.Count > 0)
            {
                yield return Invariant($"Check the writes in slots {log.Doubtful[0]} to {log.Doubtful[^1]} of group {log.Group}. The leader changed at that time, and the new one ")
                    + "may have put other writes there, which this node had not received.";
            }
        }
    }

    public static string NextStep(NodeId node) =>
        $"Start node {node} with this directory. Start the other nodes with new directories and --join, and run 'paxos members add ID' for each. With --auto-join and --heal, new directories are enough.";

    private static IEnumerable<string> Names(string heading, IReadOnlyList<string> names) =>
        names.Count == 0 ? [] : names.Select(name => $"  {Printable.Line(name)}").Prepend(heading);

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
