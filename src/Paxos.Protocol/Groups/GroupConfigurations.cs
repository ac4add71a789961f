namespace Paxos.Protocol.Groups;

/// <summary>
/// Tracks which configuration each group of one node has in force. The members change in the first group, and the others follow one by one
/// (<see cref="FollowedConfigurations"/>).
/// </summary>
internal sealed class GroupConfigurations
{
    private readonly Dictionary<GroupId, uint> epochs;

    // For each epoch that a group has in force: the configuration, and the number of these groups.
    private readonly SortedDictionary<uint, (Configuration Configuration, int Groups)> counts;

    public GroupConfigurations(Configuration first, IEnumerable<GroupId> groups)
    {
        epochs = groups.ToDictionary(group => group, _ => first.Epoch);
        counts = new() { [first.Epoch] = (first, epochs.Count) };
        InForce = [first];
        ToFollow = [first];
    }

    /// <summary>
    /// The configurations from the oldest that a group has in force to the newest, as far as they are known. A group that lags needs the
    /// members of all of them, because any of these may lead it.
    /// </summary>
    public IReadOnlyList<Configuration> InForce { get; private set; }

    /// <summary>The configurations that the groups are to adopt, the newest last.</summary>
    public IReadOnlyList<Configuration> ToFollow { get; private set; }

    /// <summary>Returns true if <see cref="ToFollow"/> has a new configuration.</summary>
    public bool Learn(params IEnumerable<Configuration> known)
    {
        var oldest = InForce[0].Epoch;
        List<Configuration> next =
        [
            .. ToFollow.Concat(known)
                .Where(configuration => configuration.Epoch >= oldest)
                .DistinctBy(configuration => configuration.Epoch)
                .OrderBy(configuration => configuration.Epoch),
        ];
        var isNew = next.Exists(configuration => !ToFollow.Contains(configuration));
        ToFollow = next;
        UpdateInForce();
        return isNew;
    }

    /// <summary>Returns true if <see cref="InForce"/> has changed.</summary>
    public bool Move(GroupId group, Configuration next)
    {
        var before = epochs[group];
        // A restarted learner reports old configurations again, because it begins with its last snapshot.
        if (next.Epoch <= before)
            return false;
        epochs[group] = next.Epoch;
        var (left, groups) = counts[before];
        if (groups == 1)
            counts.Remove(before);
        else
            counts[before] = (left, groups - 1);
        var isNew = !counts.TryGetValue(next.Epoch, out var there);
        counts[next.Epoch] = (next, there.Groups + 1);
        if (!isNew && groups > 1)
            return false;
        UpdateInForce();
        return true;
    }

    private void UpdateInForce()
    {
        Assertion.Holds(
            counts.Values.Sum(each => each.Groups) == epochs.Count,
            Assertion.Progress,
            "A group is not counted under exactly one configuration.");
        var (oldest, newest) = (counts.Keys.First(), counts.Keys.Last());
        InForce =
        [
            .. counts.Values.Select(each => each.Configuration)
                .Concat(ToFollow.Where(configuration => oldest < configuration.Epoch && configuration.Epoch < newest))
                .DistinctBy(configuration => configuration.Epoch)
                .OrderBy(configuration => configuration.Epoch),
        ];
    }

    /// <summary>
    /// Returns true if a group with this configuration allows the next change of the members. A group that lags allows only changes of a
    /// node that has no vote in that group yet, because that node may never catch up and must be removable.
    /// </summary>
    public static bool AllowsChange(Configuration inForce, Configuration newest, NodeId changed) =>
        inForce.Epoch >= newest.Epoch || (newest.IndexOfVoter(changed) >= 0 && inForce.IndexOfVoter(changed) < 0);
}
