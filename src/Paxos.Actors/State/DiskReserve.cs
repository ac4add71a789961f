using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Storage;
using Paxos.Protocol;

namespace Paxos.Actors.State;

/// <summary>
/// Keeps decisions from filling the disks. The room of a node is its free space above its reserve. A new decision needs a quorum with room.
/// Any thread may use it.
/// </summary>
/// <param name="setBytes">Null: the reserve depends on the size of the volume.</param>
/// <param name="measure">Returns null if the space is unknown. Then there is no limit.</param>
internal sealed class DiskReserve(NodeId self, long? setBytes, Func<DiskSpace?> measure, Notices notices)
{
    public const string MoreRoom = "Enlarge the volume, free some space, or lower paxos.decisions.disk-reserve-bytes.";

    public const string WayOut = $"{MoreRoom} 'paxos retire' deletes old decisions.";

    private const long MinAutoBytes = 256L * 1024 * 1024;
    private const long MaxAutoBytes = 1024L * 1024 * 1024;

    // The space is measured after so many admitted bytes, and at each heartbeat.
    private const long MeasureAfterBytes = 1024 * 1024;

    private readonly Lock gate = new();
    private readonly Dictionary<NodeId, Room> rooms = [];
    private long admittedBytes;
    private long reusableBytes;
    private Level level;
    private string? copyWait;

    private enum Level
    {
        Ample,
        Near,
        Reached,
    }

    /// <summary>This node's reserve.</summary>
    public long Bytes { get; private set; }

    /// <summary>What a voter may still store without room, if its vote depends on that.</summary>
    public long RestBytes => Bytes / 16;

    /// <summary>This node's room when it was last measured. Null: it is unknown.</summary>
    public long? RoomBytes
    {
        get
        {
            lock (gate)
                return rooms.GetValueOrDefault(self)?.Bytes;
        }
    }

    /// <summary>The free pages in the store's file, which never shrinks. They count as free space.</summary>
    public long ReusableBytes { get => Volatile.Read(ref reusableBytes); set => Volatile.Write(ref reusableBytes, value); }

    /// <summary>True while the store takes no commits until there is room to rewrite it. The node then counts as full.</summary>
    public bool AwaitsRoom { get; set; }

    private string Figures => $"With less than {Bytes / (1024 * 1024)} MiB of free space, new decisions need a quorum of other voters.";

    /// <summary>Measures the free space, and updates the notice if it has passed a threshold.</summary>
    public void Measure(ILoggingAdapter log)
    {
        var space = measure();
        lock (gate)
        {
            var total = space?.TotalBytes ?? 0;
            Bytes = setBytes ?? Math.Min(total / 2, Math.Clamp(total / 10, MinAutoBytes, MaxAutoBytes));
            // The journals cannot use the store's free pages, so these count only while a part of the reserve is really free.
            var room = space?.FreeBytes + (space?.FreeBytes >= Bytes / 4 ? ReusableBytes : 0) - Bytes;
            Hear(self, AwaitsRoom ? Math.Min(room ?? 0, 0) : room);
            var before = level;
            // The level falls only with a margin, so that compaction does not flood the log.
            level = (Level)Math.Clamp((int)level, (int)LevelOf(room), (int)LevelOf(room - (Bytes / 16)));
            if (level != Level.Ample || before != Level.Ample)
                Publish(log, isImproving: level < before);
            if (level == Level.Ample && before != Level.Ample)
                log.Info("The disk has room for decisions again.");
        }
    }

    /// <param name="reason">Why the copy of the other stores waits for room, or null.</param>
    public void SetCopyWait(string? reason, ILoggingAdapter log)
    {
        lock (gate)
        {
            copyWait = reason;
            Publish(log);
        }
    }

    /// <summary>Returns true if a file of this size leaves at least half of the reserve.</summary>
    public bool Fits(long bytes) => measure() is not { } space || space.FreeBytes - bytes >= Bytes / 2;

    /// <summary>Returns true unless the node's disk is known to have reached its reserve.</summary>
    public bool HasRoom(NodeId node)
    {
        lock (gate)
            return rooms.GetValueOrDefault(node) is not { Bytes: <= 0 };
    }

    /// <param name="roomBytes">Null: the node does not know.</param>
    public void Hear(NodeId node, long? roomBytes)
    {
        lock (gate)
            rooms[node] = new Room(roomBytes, admittedBytes);
    }

    /// <summary>Counts a new decision, or returns a full voter without which there is no quorum.</summary>
    /// <param name="pendingBytes">The calls in progress, which a measurement may have missed.</param>
    /// <param name="isUp">A voter that is down does not count.</param>
    public NodeId? Admit(long bytes, long pendingBytes, Configuration configuration, Predicate<NodeId> isUp, ILoggingAdapter log)
    {
        lock (gate)
        {
            if (!rooms.TryGetValue(self, out var own) || admittedBytes - own.AdmittedBytes >= MeasureAfterBytes)
                Measure(log);
            var (full, withRoom) = ((NodeId?)null, new Quorum(configuration));
            foreach (var (id, _) in configuration.Voters.AsSpan())
            {
                if (id != self && !isUp(id))
                    continue;
                if (rooms.TryGetValue(id, out var room) && room.Bytes <= Math.Max(pendingBytes, admittedBytes - room.AdmittedBytes))
                    full ??= id;
                else
                    withRoom.Add(id);
            }
            if (full is not null && !withRoom.CompletesBothPhases)
                return full;
            admittedBytes += bytes;
            return null;
        }
    }

    // The status has one notice, because all have the same remedy.
    private void Publish(ILoggingAdapter log, bool isImproving = false)
    {
        List<Notice> all = copyWait is { } wait ? [new Notice(wait)] : [];
        if (level != Level.Ample)
        {
            var text = $"The disk of node {self} {(level == Level.Near ? "is near" : "has reached")} its reserve. {Figures} {WayOut}";
            var severity = isImproving ? LogLevel.InfoLevel : LogLevel.WarningLevel;
            all.Add(new Notice($"{level}", text) { IsInStatus = all.Count == 0, Level = severity });
        }
        notices.Replace(NoticeTopic.Disk, all, log);
    }

    private Level LevelOf(long? room) => room <= 0 ? Level.Reached : room <= Bytes / 2 ? Level.Near : Level.Ample;

    /// <param name="AdmittedBytes">What this node had admitted when it learned of the room.</param>
    private sealed record Room(long? Bytes, long AdmittedBytes);
}
