namespace Paxos.Compatibility.Generator;

/// <summary>The namespace and name that a public type had in a release, and the full name that it has today.</summary>
internal sealed class FormerName(string formerNamespace, string name, string current)
{
    /// <summary>All former names, by their simple name. A global alias has one meaning, so a simple name occurs only once.</summary>
    public static readonly IReadOnlyDictionary<string, FormerName> All = new[]
    {
        Moved("Paxos.Actors", "Paxos.Actors.Decisions", "InstanceName"),
        Moved(
            "Paxos.Actors", "Paxos.Actors.Exceptions", "CommandFailedException", "KeyConflictException", "MembershipRefusedException",
            "NotAppliedException", "NotAppliedReason", "OutcomeUnknownException", "PaxosConfigurationException", "PaxosException",
            "SessionExpiredException"),
        Moved(
            "Paxos.Actors", "Paxos.Actors.Monitoring", "ConfigurationStatus", "GroupStatus", "MemberStatus", "NodeState", "NodeStatus",
            "PeerStatus"),
        Moved("Paxos.Actors", "Paxos.Actors.Settings", "LogSection", "MemberSettings", "NodeRoles", "PaxosSettings"),
        Moved("Paxos.Actors", "Paxos.Actors.Transport", "ITransport"),
        Moved("Paxos.Actors.Clients", "Paxos.Actors", "PaxosClient", "PaxosClientProvider"),
        Moved(
            "Paxos.Protocol.MultiPaxos", "Paxos.Protocol.Log", "Fetch", "FetchSnapshot", "Kept", "LogIsRead", "LogOptions", "Missing",
            "SnapshotChunk", "Trimmed"),
        Moved("Paxos.TestKit.Checking.Log", "Paxos.TestKit.Checking", "LogViolation"),
        Moved("Paxos.TestKit.Simulation", "Paxos.TestKit.Protocols", "BrokenLogInvariant", "LogInvariant"),
        [
            new("Paxos.Actors", "HearingSettings", "Paxos.Actors.Settings.FailureDetectorSettings"),
            new("Paxos.Actors.Registers", "RegisterStores", "Paxos.Actors.Registers.RegisterStoreExtensions"),
            new("Paxos.Protocol.Log", "ClientSettings", "Paxos.Protocol.Log.LogClientOptions"),
        ],
    }.SelectMany(names => names).ToDictionary(former => former.Name, StringComparer.Ordinal);

    public string Namespace => formerNamespace;

    public string Name => name;

    public string Current => current;

    private static FormerName[] Moved(string from, string to, params string[] names) =>
        [.. names.Select(name => new FormerName(from, name, $"{to}.{name}"))];
}
