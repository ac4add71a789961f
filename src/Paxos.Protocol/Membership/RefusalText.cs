namespace Paxos.Protocol.Membership;

/// <summary>Tells the operator why a node takes no part, and what to do.</summary>
internal sealed class RefusalText(Identity self)
{
    public const string IfItIsLost =
        "If that is lost and a majority of the other voters serves, keep this directory, and replace this node: start a new node of the "
        + "same name with another, empty data directory and --join, and run 'paxos members replace'.";

    private const string IfNobodyWasReady =
        "You can also stop all nodes, move all their data directories aside, start them again and run 'paxos init', but only if no node "
        + "of this cluster was ever ready. Otherwise, the new cluster lacks your data.";

    private const string KeepDirectory = "Keep its data directory until you have checked that the cluster serves all its data.";

    public string JournalLost() =>
        $"This node ({Name(self.Member)}) was started before, but its journal does not say so. The journal was deleted, emptied or "
        + "exchanged. The node does not know what it has promised, so it takes no part. "
        + $"Start it with the journal that belongs to this directory. {IfItIsLost}";

    public string JournalOfAnother(Identity other) =>
        $"The journal is that of node {Name(other.Member)} of cluster '{other.Cluster}', but the data directory is that of node "
        + $"{Name(self.Member)} of cluster '{self.Cluster}'. This node takes no part. "
        + $"Start it with the journal that belongs to this directory. {IfItIsLost}";

    public string OtherIncarnation(Member known, Member from) =>
        $"Node {from.Id} knows this node ({self.Node}) by the incarnation {known.Incarnation}, but its data directory has the "
        + $"incarnation {self.Incarnation}. The directory is new, or it is not the one with which the cluster was formed. The node does "
        + $"not know what it has promised, so it takes no part. Start it with its old data directory. {IfItIsLost} {IfNobodyWasReady}";

    public string NoMember(Configuration theirs, Member from) =>
        $"Node {from.Id} formed cluster '{self.Cluster}' with the members {Describe(theirs)}. This node ({self.Node}) is none of them, so "
        + $"it takes no part. To add it, start it with --join and run 'paxos members add'. {IfNobodyWasReady}";

    public string Removed(Configuration current) =>
        $"This node ({Name(self.Member)}) was removed from the cluster. Since configuration {current.Epoch}, the members are "
        + $"{Describe(current)}. The node takes no part any more. {KeepDirectory}";

    public string Replaced(Member known, Configuration current, bool rejoins) =>
        $"This node ({Name(self.Member)}) was replaced by a new node of the same name, incarnation {known.Incarnation}, in configuration "
        + $"{current.Epoch} or earlier. "
        + (rejoins
            ? "If that node stays silent while a quorum serves, this node sets its data aside and joins again. It does not if "
                + "self-healing is paused, or if an operator has removed this node."
            : $"It takes no part any more. {KeepDirectory}");

    public string LeftBehind(Configuration current, bool rejoins) =>
        $"This node ({Name(self.Member)}) belongs to a cluster that was lost. A new cluster with the members {Describe(current)} has begun with "
        + "its data ('paxos restore' or 'paxos recover'). This node takes no part any more. Keep its data directory until you know that nothing is "
        + "missing in the new cluster. "
        + (rejoins
            ? "If this node runs with paxos.healing.rejoin-after-restore = on, it soon sets its data aside, and joins the new cluster."
            : "To add the node, start it with a new, empty directory and --join, and run 'paxos members add'.");

    /// <param name="stored">Null: the node was still waiting for its cluster.</param>
    public static string NotSingle(Configuration? stored) =>
        "paxos.single-node is on, but this data directory belongs to a cluster "
        + $"{(stored is null ? "that has not formed yet" : $"with the members {Describe(stored)}")}. "
        + "Turn that setting off, or give the single node another data directory.";

    public string OfEarlierCluster(Member from) =>
        $"Node {Name(from)} belongs to an earlier cluster '{self.Cluster}', from before a restore or a recovery, and is ignored. To add it, "
        + "keep its old directory, start it with a new, empty one and --join, and run 'paxos members add'.";

    public string OfOtherCluster(Member from) =>
        $"Node {Name(from)} belongs to another cluster that is also named '{self.Cluster}', and is ignored. Correct the addresses or the "
        + "discovery, so that the nodes and apps of each cluster find only their own.";

    public string FoundedInVain(Configuration existing) =>
        $"This node ({Name(self.Member)}) had begun to found cluster '{self.Cluster}' when it heard of one that exists, with the members "
        + $"{Describe(existing)}. The node takes no part, and holds no data. To join that cluster, start it with a new, empty directory.";

    public string SettingsDiffer(Configuration settings, Configuration theirs, Member from) =>
        $"Node {from.Id} was started with the members {Describe(theirs)}, but this node ({self.Node}) with {Describe(settings)}. No node "
        + "takes part until all name the same members, so nothing is decided yet. Name the same members on every node and start them "
        + $"again. If the list of {from.Id} is wrong, first move aside the data directories of all nodes that were started with it.";

    public string RulesAreNewer(ulong first, ulong supported) =>
        $"Cluster '{self.Cluster}' is forming with log rules {first}, which this node ({self.Node}) supported when it first started. Now it "
        + $"supports rules up to {supported}. Start it with the newer version, and without paxos.log.newest-rules. Nothing is decided "
        + "yet, so you can also stop all nodes, move all their data directories aside, start them again and run 'paxos init'.";

    public string TwoGeneses(Configuration genesis, Configuration theirs, Member from) =>
        $"This node ({self.Node}) and node {from.Id} hold different beginnings of cluster '{self.Cluster}'. This node has the members "
        + $"{Describe(genesis, named: true)}, and node {from.Id} has {Describe(theirs, named: true)}. A data directory was deleted, or the "
        + "settings differed, while the cluster formed. No node has taken part with either beginning, and none can. If these data "
        + "directories have replaced older ones, put the old ones back. Otherwise, name the same members on every node, stop all "
        + "nodes, move all their data directories aside, start them again and run 'paxos init'.";

    public static string Name(Member member) => $"{member.Id}, incarnation {member.Incarnation}";

    public static string Describe(Configuration configuration, bool named = false)
    {
        var voters = string.Join(", ", configuration.Voters.Select(Text));
        var learners = configuration.Learners.IsEmpty ? "" : $", learners {string.Join(", ", configuration.Learners.Select(Text))}";
        var (phase1, phase2) = configuration.Rule;
        return $"{voters}{learners} (quorums of {phase1} and {phase2})";

        string Text(Member member) => named ? $"{member.Id} {member.Incarnation}" : member.Id.ToString();
    }
}
