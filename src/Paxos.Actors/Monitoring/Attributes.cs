namespace Paxos.Actors.Monitoring;

/// <summary>The names of the attributes of metrics and spans. Prometheus writes an underscore for each dot.</summary>
internal static class Attributes
{
    public const string Cluster = "paxos.cluster";
    public const string Node = "paxos.node";
    public const string Group = "paxos.group";
    public const string Role = "paxos.role";
    public const string Stage = "paxos.stage";
    public const string Outcome = "paxos.outcome";
    public const string Topic = "paxos.topic";

    /// <summary>nodes, http or zookeeper.</summary>
    public const string Port = "paxos.port";

    /// <summary>The name of a setting that limits the use of a port.</summary>
    public const string Limit = "paxos.limit";

    public const string Protocol = "paxos.protocol";

    /// <summary>Only spans have this attribute.</summary>
    public const string Slot = "paxos.slot";
}
