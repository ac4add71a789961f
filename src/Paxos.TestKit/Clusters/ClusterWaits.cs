using Paxos.Actors;
using Paxos.Actors.Monitoring;
using Paxos.Remoting;

namespace Paxos.TestKit.Clusters;

/// <summary>Waits for the states of a cluster, in real or in virtual time.</summary>
/// <param name="cluster">Its text is part of the message of a timeout.</param>
/// <param name="up">Returns the names of the nodes that are up.</param>
/// <param name="node">Returns a node that is up.</param>
/// <param name="patience">The default timeout.</param>
internal sealed class ClusterWaits(
    object cluster, Func<IEnumerable<string>> up, Func<string, PaxosExtension> node, TimeProvider time, TimeSpan patience)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    /// <summary>Throws if further waiting is useless.</summary>
    public Action? Check { get; init; }

    public Task ReadyAsync(string[] those, TimeSpan? within) => UntilAsync(
        () => those.Select(node).All(each => each.Status is { IsReady: true } status && each.AnswersProposers && status.Peers.All(peer =>
            !those.Contains(peer.Id.ToString()) || peer.HeardAgo < TimeSpan.FromSeconds(1))),
        $"{string.Join(", ", those)} are ready", within);

    public async Task<string> LeaderAsync(string[] those, string group, TimeSpan? within)
    {
        var leader = "";
        await UntilAsync(
            () =>
            {
                var named = those.Select(name => Group(name, group).Leader?.ToString()).Distinct().ToArray();
                leader = named is [{ } one] ? one : "";
                return those.Contains(leader);
            },
            $"{string.Join(", ", those)} agree on one of them that leads {group}", within).ConfigureAwait(false);
        return leader;
    }

    public Task AllAppliedAsync(string[] those, TimeSpan? within) => UntilAsync(
        () => those.SelectMany(name => node(name).Status.Groups)
            .GroupBy(group => group.Group)
            .All(of => of.Select(group => group.Applied).Distinct().Count() == 1 && of.All(group => group.Applied >= of.Max(other => other.Chosen))),
        $"{string.Join(", ", those)} have applied the same", within);

    public Task UntilAsync(Func<bool> condition, string what, TimeSpan? within) => UntilAsync(() => Task.FromResult(condition()), what, within);

    public async Task UntilAsync(Func<Task<bool>> condition, string what, TimeSpan? within)
    {
        var bound = TimerLimits.Finite(within ?? patience);
        var start = time.GetTimestamp();
        using var timer = new PeriodicTimer(Interval, time);
        while (!await condition().ConfigureAwait(false))
        {
            Check?.Invoke();
            if (time.GetElapsedTime(start) >= bound)
                throw new TimeoutException($"{ReportedDifferences()}This did not happen within {bound.TotalSeconds} s: {what}.\n{cluster}");
            await timer.WaitForNextTickAsync().ConfigureAwait(false);
        }
    }

    // The nodes also notice different entries, and compare the built-in state machines.
    private string ReportedDifferences() => string.Concat(
        from name in up()
        from log in node(name).Logs.All
        where log.Board.Reported.Differs
        group name by log.Group into reporters
        select $"The replicas of the group '{reporters.Key}' differ, as reported by {string.Join(", ", reporters)}.\n");

    private GroupStatus Group(string name, string group)
    {
        var groups = node(name).Status.Groups;
        return groups.FirstOrDefault(one => one.Group == group) ?? throw new ArgumentException(
            $"There is no group '{group}' on {name}: its groups are {string.Join(", ", groups.Select(one => one.Group))}.", nameof(group));
    }
}
