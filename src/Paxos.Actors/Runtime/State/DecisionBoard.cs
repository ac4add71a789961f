using System.Collections.Concurrent;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.State;

/// <summary>Publishes what the actors of decisions know to the other threads of the node. It decides nothing.</summary>
internal sealed class DecisionBoard
{
    // Fewer rows are copied within a moment.
    private const ulong FarBehindRows = 1000;

    private volatile KnownValues? known;
    private volatile bool hasStore;
    private volatile bool lags = true;
    private volatile bool isImporting;
    private volatile bool isVoteDelayed;
    private volatile string? whyNotReady;
    private volatile string? trouble;
    private volatile string? importNotice;
    private volatile string? copyNotice;
    private volatile string? damage;
    private volatile bool isFull;
    private long openBytes;

    /// <summary>Null until the learner has checked the store against its last mark.</summary>
    public KnownValues? Known { get => known; set => known = value; }

    /// <inheritdoc cref="Configuration.HasStore"/>
    public bool HasStore { get => hasStore; set => hasStore = value; }

    /// <inheritdoc cref="StoreLearner.Lags"/>
    public bool Lags { get => lags; set => lags = value; }

    /// <summary>True until nearly all decisions of the old format are in the store.</summary>
    public bool IsImporting { get => isImporting; set => isImporting = value; }

    /// <summary>True if the node has opened its epoch, but cannot vote before its import has ended.</summary>
    public bool IsVoteDelayed { get => isVoteDelayed; set => isVoteDelayed = value; }

    public string? WhyNotReady { get => trouble ?? whyNotReady; set => whyNotReady = value; }

    /// <summary>Why the store cannot be written, or null. The acceptor then soon takes no new names.</summary>
    public string? Trouble { get => trouble; set => trouble = value; }

    /// <summary>What the import waits for, or null.</summary>
    public string? ImportNotice { get => importNotice; set => importNotice = value; }

    /// <summary>What the replication of the other stores waits for, or null.</summary>
    public string? CopyNotice { get => copyNotice; set => copyNotice = value; }

    /// <summary>The damage in the store, with its remedy, or null.</summary>
    public string? Damage { get => damage; set => damage = value; }

    /// <summary>True if the store takes no more rows. The acceptor then opens no instances, but answers reads.</summary>
    public bool IsFull { get => isFull; set => isFull = value; }

    /// <inheritdoc cref="StoreCondition.Obstacle"/>
    public string? Obstacle => !hasStore ? null
        : damage ?? (lags ? copyNotice : null) ?? (IsFarBehind ? "It is still copying them. Try again when it has caught up." : null);

    /// <summary>The <see cref="Obstacle"/> in the last heartbeat of each node.</summary>
    public ConcurrentDictionary<NodeId, string?> ObstaclesOfPeers { get; } = new();

    // A store that was copied after a retirement has fewer positions than its sources, so there only its cursors tell.
    private bool IsFarBehind => lags && known is { Marked: var own, State: var state }
        && Announced.Values.Any(head => head.Position > Math.Max(own, state.CursorOf(head.Source)) + FarBehindRows);

    public string? Notice => ImportNotice ?? CopyNotice;

    /// <inheritdoc cref="OpenInstances.Bytes"/>
    public long OpenBytes { get => Volatile.Read(ref openBytes); set => Volatile.Write(ref openBytes, value); }

    /// <summary>The marked position in the last heartbeat of each node.</summary>
    public ConcurrentDictionary<NodeId, Cursor> Announced { get; } = new();

    /// <inheritdoc cref="Pong.LacksDecisions"/>
    public bool Lacks(Configuration current, NodeId self) =>
        !(current.HasStore && current.IndexOfVoter(self) >= 0) && (lags || isImporting);
}
