using System.Collections.Immutable;
using System.Net;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Protocol;
using Paxos.Protocol.Healing;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;
using Paxos.Remoting;

namespace Paxos.Actors.Settings;

/// <summary>The settings of <c>paxos</c>, read and checked. reference.conf describes each one.</summary>
public sealed class PaxosSettings
{
    internal const int MaxRegisterGroups = 10_000;

    /// <summary>The names of the register groups begin with this, except the first, which is <see cref="GroupId.Default"/>.</summary>
    internal const string RegisterGroupPrefix = "registers-";

    private static readonly Lazy<HoconValue> Reference =
        new(() => ConfigurationFactory.FromResource<PaxosSettings>("Paxos.Actors.reference.conf").Root);

    private readonly IReadOnlyDictionary<string, string> protocols;
    private readonly List<string> warnings = [];
    private string? dataDirectory;

    /// <exception cref="PaxosConfigurationException">A setting is missing or invalid.</exception>
    internal PaxosSettings(Config paxos)
        : this(paxos, remotingAddress: null)
    {
    }

    /// <param name="remotingAddress">HOST:PORT of the actor system. It is the default of <c>paxos.address</c> with auto-join or discovery.</param>
    internal PaxosSettings(Config paxos, string? remotingAddress)
    {
        var read = new SettingReader(paxos, "paxos");
        Cluster = read.Id("cluster");
        FoundAfter = read.Duration("found-after");
        IsSingleNode = read.Flag("single-node");
        if (IsSingleNode)
        {
            Node = new NodeId(read.Text("node") is "" ? "single" : read.Id("node"));
            Self = new MemberSettings(Node, remotingAddress ?? $"{SingleNode.Host}:0", NodeRoles.All);
            (Members, Bootstrap) = (ImmutableSortedDictionary<NodeId, MemberSettings>.Empty.Add(Node, Self), true);
            if (OtherNodes.SettingIn(paxos) is { } ignored)
            {
                warnings.Add($"paxos.single-node is on, so this app ignores {ignored}, and shares nothing with its other copies. "
                    + "Use that only for development and tests.");
            }
        }
        else
        {
            var role = read.Text("cluster-role");
            AutoJoin = read.Flag("auto-join") || role is not "";
            Discovery = DiscoverySettings.Read(read.Section("discovery"), "paxos.discovery", role);
            Node = AutoJoin && read.Text("node") is "" ? IdFromHostName() : new NodeId(read.Id("node"));
            Members = FounderList.Read(paxos.GetConfig("members"), read.Texts("founders"), Discovery is not null);
            FoundsOnLoopback = read.Word("bootstrap") == "auto";
            Bootstrap = !FoundsOnLoopback && read.Flag("bootstrap");
            Init = read.Flag("init");
            Join = read.Flag("join");
            if (Bootstrap && Join && !AutoJoin)
            {
                throw Wrong(
                    "join", "is on, and so is paxos.bootstrap. Use join if the cluster exists already, or bootstrap to form a new one");
            }
            Self = ReadSelf(read.Text("address") is "" && (AutoJoin || Discovery is not null) ? remotingAddress : read.Text("address"));
        }
        HasTemporaryData = read.Flag("temporary-data");
        if (HasTemporaryData && !IsSingleNode)
            throw Wrong("temporary-data", "is on, but paxos.single-node is not. A member of a cluster must not forget its votes");
        dataDirectory = HasTemporaryData ? null : DataPath.Read(read, warnings.Add);
        HttpAddress = read.Text("http-address") is { Length: > 0 } http ? ToUrl(http) : null;
        HttpHosts = read.Texts("http-hosts");
        if (HttpHosts.FirstOrDefault(host => !IsHostName(host)) is { } wrong)
            throw Wrong("http-hosts", $"has '{wrong}', which is not a host name. Write it like paxos.example.com or *.example.com");
        HasHttpUsers = read.Flag("http-users");
        UsersKnownFor = read.Duration("users-known-for");
        InsecurePorts = read.Words("insecure");
        if (InsecurePorts.FirstOrDefault(port => !OpenPort.Names.Contains(port)) is { } unknown)
            throw Wrong("insecure", $"has '{unknown}'. The ports are {string.Join(", ", OpenPort.Names)}");
        LogFormat = read.Word("log-format");
        if (LogFormat is not ("text" or "json"))
            throw Wrong("log-format", $"is '{LogFormat}'. Use text or json");
        StopWithin = read.Timer("stop-within", TimerLimits.Delay);
        // Akka.Remote has read them, but would not name a wrong one.
        foreach (var limit in (string[])["max-connections", "max-connections-per-address", "max-handshakes"])
            read.Number($"limits.nodes.{limit}", limit == "max-handshakes" ? 1 : 0, int.MaxValue);
        foreach (var flag in (string[])["accept-both", "keep-addresses", "check-node-ids"])
            read.Flag($"tls.{flag}");
        Buffers = new BufferLimits(paxos);
        if (Buffers.Budget.TotalBytes < MemoryBudget.MinBytes)
        {
            warnings.Add($"This node has {Buffers.Budget.TotalBytes} bytes of memory (paxos.memory-bytes), but its default limits need "
                + "128 MiB. The voter with the least memory also sets the default quota of the cluster.");
        }
        HttpLimits = new HttpLimits(read.Section("limits.http"), Buffers.Clients);
        // A caller waits twice as long for an actor that is stuck.
        OperationTimeout = read.Timer("operation-timeout", TimerLimits.Delay / 2);
        HeartbeatInterval = read.Timer("heartbeat-interval");
        SilentAfter = read.Duration("silent-after");
        Healing = IsSingleNode ? null : HealingSection.Read(read.Section("healing"), SilentAfter, Members.Values);
        MaxInFlight = read.AtLeastOne("decisions.max-in-flight");
        Retry = new RetryDelays(read.Timer("decisions.retry-base"), read.Timer("decisions.retry-max"));
        RoundsABlock = read.AtLeastOne("decisions.rounds-a-block");
        IdleAfter = read.Timer("decisions.idle-after");
        PageNames = read.AtLeastOne("decisions.page-names");
        MaxLoaded = read.AtLeastOne("decisions.max-loaded");
        DiskReserveBytes = read.BytesOrAuto("decisions.disk-reserve-bytes");
        Scrub = ScrubSettings.Read(read);
        BackoffMin = read.Timer("backoff.min");
        BackoffMax = read.Timer("backoff.max");
        if (BackoffMin > BackoffMax)
            throw Wrong("backoff.min", "must not be longer than paxos.backoff.max");
        JournalPlugin = read.Text("journal-plugin");
        RegisterGroups = read.Number("registers.groups", 1, MaxRegisterGroups);
        var segments = read.Number("registers.group-segments", 0, KeyLayout.MaxSegments);
        KeyLayout = new KeyLayout(RegisterGroups, RegisterGroups == 1 ? 0 : segments);
        Quarantine = new QuarantineSettings(read);
        KeepsLeases = read.Flag("leases");
        QuotaBytes = read.BytesOrAuto("quota-bytes") ?? Math.Max(1, Buffers.Budget.StateBytes);
        Protocol = CheckProtocol("protocol", read.Text("protocol"));
        protocols = ReadProtocols(read.Section("protocols"));
        FailureDetector = new FailureDetectorSettings(read.Section("hearing"));
        NewestLogRules = ReadNewestRules(read);
        Log = new LogSection(read.Section("log"), read.Section("election"), Buffers.Budget);
    }

    private static ulong ReadNewestRules(SettingReader read)
    {
        const string setting = "log.newest-rules";
        var rules = (ulong)read.Number(setting, 0, (int)LogRules.Newest);
        return rules >= LogRules.Oldest ? rules : throw read.Wrong(
            setting,
            $"is {rules}, but this release runs only log rules {LogRules.Oldest} or newer. Take a backup. Remove the setting on all nodes, "
            + $"or set {LogRules.Oldest} to keep a way back to {LogRules.OldestRelease}. If the cluster is running, first restart each "
            + $"node with {LogRules.OldestRelease} and that change. Older releases can then no longer open the data");
    }

    // Each caller gets a Config of its own, because Akka refuses a Config as its own fallback.
    internal static Config Defaults() => new(new HoconRoot(Reference.Value));

    /// <summary>Values that are valid, but may not be what was meant. <see cref="SettingCheck"/> finds more.</summary>
    internal IReadOnlyList<string> Warnings => warnings;

    public string Cluster { get; }

    public NodeId Node { get; }

    /// <summary>The nodes that form the cluster. Those of <c>paxos.founders</c> have an empty address.</summary>
    internal ImmutableSortedDictionary<NodeId, MemberSettings> Members { get; }

    internal MemberSettings Self { get; }

    /// <summary>True if this node has the standing order to found a cluster whenever all founders are empty.</summary>
    internal bool Bootstrap { get; }

    /// <summary>True if founders that are all on loopback need no order.</summary>
    internal bool FoundsOnLoopback { get; }

    /// <summary>True if this start orders the founding.</summary>
    internal bool Init { get; }

    internal bool Join { get; }

    /// <summary>True if an empty node joins the cluster if one exists, and otherwise waits for the order to found it.</summary>
    internal bool AutoJoin { get; }

    internal TimeSpan FoundAfter { get; }

    internal ScrubSettings Scrub { get; }

    /// <summary>Null: discovery is off.</summary>
    internal DiscoverySettings? Discovery { get; }

    /// <summary>Null: self-healing is off.</summary>
    internal HealingPolicy? Healing { get; }

    /// <summary>The name of the setting with this node's address.</summary>
    internal string AddressSetting => Members.GetValueOrDefault(Node) == Self ? $"paxos.members.{Node}.address" : "paxos.address";

    /// <summary>The host name of this machine, up to its first dot.</summary>
    internal static string ShortHostName => Dns.GetHostName().Split('.')[0];

    public string DataDirectory => dataDirectory ??= Path.Combine(Path.GetTempPath(), $"paxos-{Platform.UniqueName()}");

    /// <summary>True if this node is a cluster of one, whatever the other settings say.</summary>
    internal bool IsSingleNode { get; }

    /// <summary>True if the data directory is new at each start, and is deleted at the end.</summary>
    internal bool HasTemporaryData { get; }

    internal string? HttpAddress { get; }

    internal IReadOnlyList<string> HttpHosts { get; }

    /// <summary>True if the HTTP server serves only the users of the cluster.</summary>
    internal bool HasHttpUsers { get; }

    /// <summary>A node that is cut off from the others serves the users that it knows for this long.</summary>
    internal TimeSpan UsersKnownFor { get; }

    /// <summary>The ports that may be open to other machines without authentication: <c>nodes</c>, <c>http</c> and <c>zookeeper</c>.</summary>
    internal IReadOnlyList<string> InsecurePorts { get; }

    /// <summary><c>text</c> or <c>json</c></summary>
    internal string LogFormat { get; }

    internal TimeSpan StopWithin { get; }

    internal HttpLimits HttpLimits { get; }

    internal BufferLimits Buffers { get; }

    /// <summary>The size of the state that this node can hold, in bytes. The lowest value among the voters is the quota of the cluster.</summary>
    internal long QuotaBytes { get; }

    internal TimeSpan OperationTimeout { get; }

    internal TimeSpan HeartbeatInterval { get; }

    internal TimeSpan SilentAfter { get; }

    internal int MaxInFlight { get; }

    internal RetryDelays Retry { get; }

    internal int RoundsABlock { get; }

    internal TimeSpan IdleAfter { get; }

    internal int MaxLoaded { get; }

    internal int PageNames { get; }

    /// <summary>Null: it depends on the size of the volume.</summary>
    internal long? DiskReserveBytes { get; }

    /// <summary>A page of decisions ends at this size. With one more value, it still fits into the smallest frame.</summary>
    internal int DecisionPageBytes => Math.Min(Log.Options.PageBytes, NameRange.PageBytes);

    internal TimeSpan BackoffMin { get; }

    internal TimeSpan BackoffMax { get; }

    /// <summary>The node's clock and randomness, from the setup of its actor system.</summary>
    internal Platform Platform { get; init; } = Platform.Real;

    internal TimeProvider Time => Platform.Time;

    internal string JournalPlugin { get; }

    internal int RegisterGroups { get; }

    internal KeyLayout KeyLayout { get; }

    internal QuarantineSettings Quarantine { get; }

    /// <summary>True if this node keeps leases, locks and elections.</summary>
    internal bool KeepsLeases { get; }

    /// <summary>One of <see cref="ProtocolNames"/>. It keeps the logs of all groups for which <c>paxos.protocols</c> names no other.</summary>
    internal string Protocol { get; }

    /// <summary>The groups for which <c>paxos.protocols</c> names a protocol.</summary>
    internal IEnumerable<string> GroupsWithProtocol => protocols.Keys;

    internal FailureDetectorSettings FailureDetector { get; }

    /// <summary>The node tells the others that it supports these <see cref="LogRules"/>, and no newer ones.</summary>
    internal ulong NewestLogRules { get; }

    internal LogSection Log { get; }

    /// <summary>Returns the protocol that keeps the log of this group. All groups of the registers have the same.</summary>
    internal string ProtocolOf(GroupId group) =>
        protocols.GetValueOrDefault((IsRegisterGroup(group.ToString()) ? GroupId.Default : group).ToString(), Protocol);

    internal static bool IsRegisterGroup(string name) =>
        name == GroupId.Default.ToString() || name.StartsWith(RegisterGroupPrefix, StringComparison.Ordinal);

    private static Dictionary<string, string> ReadProtocols(Config section)
    {
        var read = new Dictionary<string, string>();
        foreach (var (group, value) in section.Root.GetObject().Items)
        {
            var setting = $"protocols.{group}";
            read.Add(group, value.IsString() ? CheckProtocol(setting, value.GetString()) : throw Wrong(setting, $"is no name. {KnownProtocols}"));
        }
        return read;
    }

    private static string CheckProtocol(string setting, string? name) =>
        SettingText.Unquoted(name ?? "").ToLowerInvariant() is var word && ProtocolNames.All.Contains(word)
            ? word
            : throw Wrong(setting, $"is '{name}', which is not a protocol. {KnownProtocols}");

    // Without a port, a text that has no scheme may be anything, so it stays as it is.
    private static string ToUrl(string address) => address.TrimEnd('/').Split("://", 2) switch
    {
        [var scheme, var rest] => $"{scheme.ToLowerInvariant()}://{rest}",
        [var bare] when bare.Contains(':') && char.IsAsciiDigit(bare[^1]) => $"http://{bare}",
        _ => address,
    };

    private static string KnownProtocols => $"Use {string.Join(" or ", ProtocolNames.All)}";

    private static NodeId IdFromHostName() => NodeId.IsValid(ShortHostName)
        ? new NodeId(ShortHostName)
        : throw Wrong("node", $"is not set, and the host name '{ShortHostName}' is not a valid id");

    private MemberSettings ReadSelf(string? address)
    {
        if (Members.TryGetValue(Node, out var named))
        {
            return named.Address is not "" ? named
                : string.IsNullOrEmpty(address) ? throw Wrong("address", "is not set. Write the address of this node's remoting as HOST:PORT")
                : named with { Address = address };
        }
        var members = string.Join(", ", Members.Keys);
        if (Bootstrap && !AutoJoin)
            throw Wrong("node", $"is '{Node}', which is not one of paxos.members ({members}). Only those can use paxos.bootstrap");
        if (string.IsNullOrEmpty(address))
            throw Wrong("node", $"is '{Node}', which is not one of paxos.members ({members}). To join them, set paxos.address");
        if (Members.Values.FirstOrDefault(member => member.Address == address) is { } taken)
            throw Wrong("address", $"is {address}, which is the address of member {taken.Id}. This node has the id {Node}");
        return new MemberSettings(Node, address, NodeRoles.All);
    }

    private static bool IsHostName(string host) =>
        host == "*" || Uri.CheckHostName(host.StartsWith("*.", StringComparison.Ordinal) ? host[2..] : host) != UriHostNameType.Unknown;

    private static PaxosConfigurationException Wrong(string setting, string what) => SettingReader.Wrong("paxos", setting, what);
}
