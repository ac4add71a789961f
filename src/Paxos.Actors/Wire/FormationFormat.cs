using System.Collections.Immutable;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Wire;

internal static class FormationFormat
{
    public static Proto.Heartbeat ToProto(Heartbeat heartbeat)
    {
        var hello = heartbeat.Hello;
        var proto = new Proto.Heartbeat
        {
            Genesis = hello.Genesis is { } genesis ? ToProto(genesis) : null,
            IsOpen = hello.IsOpen,
            Journal = hello.Journal,
            Process = hello.Process,
            Began = hello.Began,
            Rules = hello.Rules,
            IsApplicant = hello.IsApplicant,
            Order = hello.Order is { } order ? ToProto(order) : null,
            WantsAnswer = heartbeat.WantsAnswer,
            IsProbe = heartbeat.IsProbe,
            IsLagging = heartbeat.IsLagging,
            Heard = hello.Heard is { } heard
                ? new Proto.Heard { Incarnation = heard.Incarnation.ToProto(), Journal = heard.Journal, Process = heard.Process }
                : null,
            Http = heartbeat.Http ?? "",
            // One field for both, so that a version that does not know segments sees a difference.
            RegisterGroups = (uint)(heartbeat.RegisterGroups.Groups | (heartbeat.RegisterGroups.Segments << 16)),
            OpenEpoch = heartbeat.OpenEpoch,
            Address = heartbeat.Address,
            Addresses = { ToProto(heartbeat.Addresses) },
            SentTo = heartbeat.SentTo,
            ReachedAt = heartbeat.ReachedAt,
            Protocols = { heartbeat.Protocols?.ToDictionary() ?? [] },
            Begun = { heartbeat.Begun },
            QuotaBytes = heartbeat.QuotaBytes,
            MemoryBytes = heartbeat.MemoryBytes,
            Removed = heartbeat.Removed?.ToProto() ?? ByteString.Empty,
            AssumedSettings = UnsafeByteOperations.UnsafeWrap(heartbeat.AssumedSettings.Bytes),
            Shapes = UnsafeByteOperations.UnsafeWrap(heartbeat.Shapes.Bytes),
            Obstacle = heartbeat.Obstacle ?? "",
            IsPreferred = heartbeat.IsPreferred,
            IsUnready = heartbeat.IsUnready,
            BypassesQuarantines = heartbeat.BypassesQuarantines,
            CursorSource = heartbeat.Cursor is { } cursor ? BasicFormat.ToProto(cursor.Source) : null,
            CursorPosition = heartbeat.Cursor?.Position ?? 0,
            Current = hello.Current is { } current ? UnsafeByteOperations.UnsafeWrap(current.Encode().Bytes) : ByteString.Empty,
        };
        if (heartbeat.StoredThrough is { } position)
            proto.StoredThrough = position;
        if (heartbeat.RoomBytes is { } room)
            proto.RoomBytes = room;
        if (heartbeat.Announced is var (source, process, last, earlier))
            proto.Announced = new() { Source = BasicFormat.ToProto(source), Process = process, Position = last, Earlier = earlier };
        return proto;
    }

    public static Heartbeat FromProto(Proto.Heartbeat proto) => new(
        new Hello(
            proto.Genesis is { } genesis ? FromProto(genesis) : null,
            proto.IsOpen,
            proto.Journal,
            proto.Heard is { } heard ? FromProto(heard) : null,
            proto.Current.IsEmpty ? null : Configuration.Decode(new Value(proto.Current.Memory)),
            proto.Process,
            proto.Began)
        {
            Rules = proto.Rules,
            IsApplicant = proto.IsApplicant,
            Order = proto.Order is { } order ? FromProto(order) : null,
        },
        proto.Http is "" ? null : proto.Http,
        new KeyLayout(Math.Max(1, (int)(proto.RegisterGroups & 0xFFFF)), (int)(proto.RegisterGroups >> 16)),
        proto.Address,
        FromProto(proto.Addresses),
        proto.OpenEpoch,
        proto.SentTo,
        proto.ReachedAt,
        proto.Protocols.ToDictionary(),
        proto.QuotaBytes,
        proto.WantsAnswer,
        proto.IsProbe,
        proto.IsLagging,
        proto.MemoryBytes,
        proto.HasStoredThrough ? proto.StoredThrough : null,
        proto.HasRoomBytes ? proto.RoomBytes : null,
        proto.Removed.IsEmpty ? null : proto.Removed.ToIncarnation(),
        new Value(proto.AssumedSettings.Memory),
        proto.Obstacle is "" ? null : proto.Obstacle,
        proto.IsPreferred,
        proto.CursorSource is { } source ? new(BasicFormat.FromProto(source), proto.CursorPosition) : null,
        proto.IsUnready,
        proto.BypassesQuarantines,
        proto.Announced is { Source: not null } known
            ? new(BasicFormat.FromProto(known.Source), known.Process, known.Position, known.Earlier)
            : null,
        proto.Begun.ToImmutableArray(),
        new Value(proto.Shapes.Memory));

    public static Proto.Configuration ToProto(Configuration configuration) => new()
    {
        Epoch = configuration.Epoch,
        Voters = { configuration.Voters.Select(BasicFormat.ToProto) },
        Learners = { configuration.Learners.Select(BasicFormat.ToProto) },
        Phase1Quorum = (uint)configuration.Rule.Phase1,
        Phase2Quorum = (uint)configuration.Rule.Phase2,
        VoterEpoch = configuration.VoterEpoch,
        FirstRules = configuration.FirstRules,
        ClusterId = configuration.ClusterId,
        HasStore = configuration.HasStore,
        Healing = ToProto(configuration.Healing),
        Joining = { configuration.Joining.Select(node => node.ToString()) },
        Addresses = { ToProto(configuration.Addresses) },
        Succession = configuration.Succession is { IsNone: false } it
            ? new Proto.Succession { Floor = it.Floor, OffsetUs = it.OffsetUs, GraceMs = it.GraceMs }
            : null,
    };

    public static Configuration FromProto(Proto.Configuration? proto) => proto is null
        ? throw new FormatException("the configuration is missing")
        : new Configuration(
            proto.Epoch,
            proto.Voters.Select(BasicFormat.FromProto),
            proto.Learners.Select(BasicFormat.FromProto),
            new QuorumRule((int)proto.Phase1Quorum, (int)proto.Phase2Quorum))
        {
            VoterEpoch = proto.VoterEpoch,
            FirstRules = proto.FirstRules,
            ClusterId = proto.ClusterId,
            HasStore = proto.HasStore,
            Healing = ToHealing(proto.Healing),
            Succession = proto.Succession is { Floor: > 0 } it ? new Succession(it.Floor, it.OffsetUs, it.GraceMs) : default,
        }
            .WithJoining(proto.Joining.Select(node => new NodeId(node)))
            .WithAddresses(FromProto(proto.Addresses));

    private static Heard FromProto(Proto.Heard proto) => new(proto.Incarnation.ToIncarnation(), proto.Journal, proto.Process);

    private static ByteString ToProto(HealingState healing)
    {
        if (healing == HealingState.None)
            return ByteString.Empty;
        var writer = new CanonicalWriter();
        healing.Write(writer);
        return ByteString.CopyFrom(writer.Written);
    }

    private static HealingState ToHealing(ByteString bytes)
    {
        var reader = new CanonicalReader(bytes.Span);
        return bytes.IsEmpty ? HealingState.None : HealingState.Read(ref reader);
    }

    private static Dictionary<string, string> ToProto(IEnumerable<KeyValuePair<NodeId, string>> addresses) =>
        addresses.ToDictionary(address => address.Key.ToString(), address => address.Value);

    private static Dictionary<NodeId, string> FromProto(MapField<string, string> addresses) =>
        addresses.ToDictionary(address => new NodeId(address.Key), address => address.Value);

    public static Proto.Lineage? ToProto(Lineage? lineage) => lineage is var (id, floor) ? new() { Id = id, Floor = floor } : null;

    public static Lineage? FromProto(Proto.Lineage? proto) => proto is null ? null : new Lineage(proto.Id, proto.Floor);

    public static Proto.RosterKept ToProto(RosterKept kept)
    {
        var writer = new CanonicalWriter();
        kept.Roster.Write(writer);
        return new Proto.RosterKept { Roster = ByteString.CopyFrom(writer.Written) };
    }

    public static RosterKept FromProto(Proto.RosterKept proto)
    {
        var reader = new CanonicalReader(proto.Roster.Span);
        return new RosterKept(GroupRoster.Read(ref reader));
    }

    public static Proto.Born ToProto(Born born) => new()
    {
        Cluster = born.Identity.Cluster,
        Node = born.Identity.Node.ToString(),
        Incarnation = born.Identity.Incarnation.ToProto(),
    };

    public static Born FromProto(Proto.Born proto) =>
        new(new Identity(proto.Cluster, new NodeId(proto.Node), proto.Incarnation.ToIncarnation()));
}
