using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Protocol;

namespace Paxos.Actors.State;

/// <summary>What the groups of a node share of its <see cref="MemoryBudget"/>. Any thread may use it.</summary>
internal sealed class GroupsMemory
{
    private readonly LogLimits limits;
    private readonly Dictionary<GroupId, LogMemory.Part> parts;
    private readonly int services;
    private readonly Dictionary<GroupId, Count> userKeys;
    private readonly Count allUserKeys = new();

    public GroupsMemory(LogLimits limits, IReadOnlyList<GroupId> groups)
    {
        this.limits = limits;
        Logs = new LogMemory(limits.LogBytes(groups.Count), limits.CatchUpBytesOfNode);
        Output = new OutputBacklog(limits.OutputBytes);
        HistoryBytes = limits.HistoryBytes(Math.Max(1, groups.Count));
        parts = groups.ToDictionary(group => group, _ => Logs.NewPart());
        services = groups.Count(IsService);
        userKeys = groups.ToDictionary(group => group, _ => new Count());
    }

    public LogMemory Logs { get; }

    public OutputBacklog Output { get; }

    /// <inheritdoc cref="LogLimits.HistoryBytes"/>
    public long HistoryBytes { get; }

    /// <summary>The size of the commands that wait at the leaders on this node.</summary>
    public Count QueuedBytes { get; } = new();

    /// <summary>The number of commands and reads in progress on this node.</summary>
    public Count Calls { get; } = new();

    public LogMemory.Part LogOf(GroupId group) => parts[group];

    /// <inheritdoc cref="LogLimits.OfBatches"/>
    public (long KeyBytes, long ResultBytes) OfBatches(GroupId group, MemoryBudget smallest) => IsService(group)
        ? limits.OfBatches(smallest, isService: true, services, parts.Count)
        : limits.OfBatches(smallest, isService: false, parts.Count - services, parts.Count);

    /// <summary>
    /// Returns the memory for the results of a group's idempotency keys, and its capacity, under rules with which keys outlive their
    /// results.
    /// </summary>
    public (long Bytes, long Capacity) OfKeys(GroupId group, MemoryBudget smallest)
    {
        var bytes = IsService(group) ? OfBatches(group, smallest).KeyBytes : limits.KeyResultBytes(smallest, parts.Count - services);
        return (bytes, limits.KeyCapacity(smallest, bytes, parts.Count, ofOthers: allUserKeys.Value - userKeys[group].Value));
    }

    /// <summary>Only the group's learner calls this method.</summary>
    public void PublishUserKeys(GroupId group, long count)
    {
        var change = count - userKeys[group].Value;
        userKeys[group].Add(change);
        allUserKeys.Add(change);
    }

    // These groups must not shorten the idempotency window of the registers.
    private static bool IsService(GroupId group) => ServiceGroups.Includes(group.ToString());
}
