using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.MultiPaxos;
using Paxos.Protocol.Raft;

namespace Paxos.Actors.Offline;

/// <summary>What a node that is not running has of one replicated log: the newest intact snapshot, and the entries after it.</summary>
/// <remarks>
/// <para>
/// The entries include those that this node has accepted without hearing whether they are chosen. A write is acknowledged when a majority has
/// accepted it, and the other nodes hear this later. So without these entries, acknowledged writes would be lost.
/// </para>
/// <para>
/// With Raft, the entries are the log of one leader (P 5.3). With Multi-Paxos, each slot is accepted alone. So the entries end before the
/// first missing slot, because no node ever had a state without it. If a later leader began after a slot, it may have proposed another entry
/// there that this node has not received (<see cref="Doubtful"/>). The entry is kept, because it is more likely that it was chosen before.
/// </para>
/// </remarks>
internal sealed class OfflineLog
{
    private readonly IStoredLog? stored;

    /// <param name="snapshots">All snapshots of the group, the newest first.</param>
    /// <param name="journal">Null: the journal is missing.</param>
    public OfflineLog(Identity owner, GroupId group, string protocol, IReadOnlyList<OfflineSnapshot> snapshots, OfflineJournal? journal)
    {
        Group = group;
        ProtocolName = protocol;
        Snapshots = snapshots;
        Snapshot = snapshots.FirstOrDefault(snapshot => snapshot.State is not null);
        Protocol = protocol == ProtocolNames.Raft ? new RaftProtocol() : new MultiPaxosProtocol();
        if (journal is null)
            return;
        var alone = new Configuration(Configuration.FirstEpoch, [owner.Member], []);
        var role = Protocol.Create(Protocol.Storing, owner.Node, alone, LogOptions.Default);
        // If the journal is damaged, it may not say that earlier slots were trimmed.
        foreach (var begin in Protocol.Begin(Slot, SnapshotBallot, alone, entries: []))
            role.Recover(begin);
        Damage = journal.Read(PersistenceId.Of(owner.Cluster, group.ToString(), owner.Member, RoleNames.OfLog(Protocol.Storing)), role.Recover);
        stored = (IStoredLog)role;
        if (stored.TrimmedThrough > Slot)
            return;
        // The records that cannot be read may replace the entries whose fate was open.
        var isWhole = Damage is null && !journal.MayLackLastRecords;
        Entries = [.. stored.After(Slot, SnapshotBallot).TakeWhile(entry => isWhole || entry.Slot <= stored.CertainThrough)];
        Detached = isWhole ? stored.Detached(Through) : 0;
        Doubtful = [.. FindDoubtful(stored.CertainThrough)];
    }

    public GroupId Group { get; }

    /// <summary>One of <see cref="ProtocolNames"/>.</summary>
    public string ProtocolName { get; }

    public ILogProtocol Protocol { get; }

    public IReadOnlyList<OfflineSnapshot> Snapshots { get; }

    /// <summary>The newest intact snapshot, or null.</summary>
    public OfflineSnapshot? Snapshot { get; }

    /// <summary>What is wrong with the journal of this log, or null. Later records were not read.</summary>
    public string? Damage { get; }

    /// <summary>The entries after the snapshot.</summary>
    public IReadOnlyList<StoredEntry> Entries { get; } = [];

    /// <summary>The slots whose entry an earlier leader has proposed, and which a later leader may have replaced.</summary>
    public IReadOnlyList<ulong> Doubtful { get; } = [];

    /// <summary>The last slot of the snapshot and the entries, or 0.</summary>
    public ulong Through => Entries is [.., var last] ? last.Slot : Slot;

    /// <summary>The last slot with an entry that cannot be used, because an earlier slot is missing, or 0.</summary>
    public ulong Detached { get; }

    /// <summary>The slots after <see cref="Through"/> up to this one were only in a damaged snapshot. 0: there are no such slots.</summary>
    public ulong LostThrough => stored is { TrimmedThrough: var trimmed } && trimmed > Slot ? trimmed : 0;

    /// <summary>The ballot of the last slot, or None if it is unknown.</summary>
    public Ballot Ballot => Entries is [.., var last] ? last.Ballot : SnapshotBallot;

    /// <summary>The newest configuration in this log, or null.</summary>
    public Configuration? Newest =>
        Entries.Where(stored => stored.Entry.Kind == EntryKind.Configuration).Select(stored => Configuration.Decode(stored.Entry.Value))
            .Concat(Snapshot?.State!.Configurations.Select(inForce => inForce.Configuration) ?? [])
            .MaxBy(configuration => configuration.Epoch);

    /// <summary>The first log rules that this version does not support, or null.</summary>
    public ulong? UnsupportedRules
    {
        get
        {
            foreach (var (_, _, entry) in Entries)
            {
                // Only the first command of a batch changes the rules. Later commands may be unknown to this version.
                if (entry.Kind == EntryKind.Batch
                    && Batch.Decode(entry.Value).Commands is { Count: > 0 } commands
                    && Command.Decode(commands[0]) is Command.UseRules { Number: > LogRules.Newest and var rules })
                {
                    return rules;
                }
            }
            return null;
        }
    }

    /// <summary>The time of the last entry after the snapshot, by the leader's clock, or null.</summary>
    public DateTimeOffset? LastWrite
    {
        get
        {
            foreach (var (_, _, entry) in Entries.Reverse())
            {
                if (entry.Kind == EntryKind.Batch && Batch.Decode(entry.Value).WallMs is > 0 and var wallMs)
                    return DateTimeOffset.FromUnixTimeMilliseconds((long)wallMs);
            }
            return null;
        }
    }

    private ulong Slot => Snapshot?.Slot ?? 0;

    private Ballot SnapshotBallot => Snapshot?.State!.Ballot ?? Ballot.None;

    private IEnumerable<ulong> FindDoubtful(ulong certainThrough)
    {
        var highest = Entries.Select(entry => entry.Ballot).DefaultIfEmpty().Max();
        return Entries.Where(entry => entry.Slot > certainThrough && entry.Ballot < highest).Select(entry => entry.Slot);
    }
}
