using System.Globalization;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Offline;

/// <summary>Collects the problems of a stopped node, and words those of its logs and its store of decisions.</summary>
internal sealed class Findings
{
    private readonly List<Problem> problems = [];

    public IReadOnlyList<Problem> All => problems;

    public bool NothingIsLost => problems.TrueForAll(problem => problem.Loses is null);

    public void Add(Problem problem) => problems.Add(problem);

    public void Add(string what, string wayOut, string? loses = null) => Add(new Problem($"{what.TrimEnd('.')}.", wayOut, loses));

    /// <exception cref="PaxosConfigurationException">The log has newer rules than this version supports.</exception>
    public void Check(OfflineLog log)
    {
        if (log.UnsupportedRules is { } rules)
        {
            throw new PaxosConfigurationException(string.Create(
                CultureInfo.InvariantCulture,
                $"The log of group {log.Group} uses rules {rules}, and this version of paxos supports rules up to {LogRules.Newest}. "
                + $"Use the version that the node ran."));
        }
        if (log.Damage is { } damage)
        {
            Add(
                $"The journal of group {log.Group} is damaged {damage}",
                StorageFault.WayBack("the journal"),
                string.Create(CultureInfo.InvariantCulture, $"the entries of group {log.Group} after slot {log.Through}"));
        }
        if (log.LostThrough > 0)
        {
            Add(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"No intact snapshot of group {log.Group} has the slots {log.Through + 1} to {log.LostThrough}, which the log does "
                    + $"not have any more"),
                StorageFault.WayBack("the newest snapshot"),
                string.Create(CultureInfo.InvariantCulture, $"everything in group {log.Group} after slot {log.Through}"));
        }
        foreach (var snapshot in log.Snapshots.Where(snapshot => snapshot.Mistake is not null))
        {
            Add(
                $"The snapshot {snapshot.Path} is damaged: {snapshot.Mistake}",
                log.LostThrough > 0
                    ? StorageFault.WayBack("that file")
                    : "Nothing has to be done, because the node can do without it, and replaces it.");
        }
    }

    public void Check(OfflineStore store, string file)
    {
        const string Harmless = "Start the node. It rewrites the file if this damage ever affects a read or a write.";
        var wayOut = store.IsRepairable
            ? "Start the node. It repairs the file with the help of the other members, and its status says if it cannot."
            : StorageFault.WayBack("that file");
        if (store.StaleLog is { } stale)
            Add(stale, StaleLog.WayOut);
        if (store.Loss is { } loss)
            Add($"The file {file} is damaged: {loss}", wayOut, "the decisions that cannot be read");
        else if (store.Mistake() is { } mistake)
            Add($"The file {file} is damaged ({mistake}), although all decisions can be read", wayOut);
        else if (store.MistakeInPages() is { } inPages)
            Add($"The file {file} is damaged ({inPages}), although all decisions can be read", Harmless);
    }
}
