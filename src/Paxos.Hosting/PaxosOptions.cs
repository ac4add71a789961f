using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;
using Paxos.Remoting;

namespace Paxos.Hosting;

/// <summary>
/// The settings of a node, for <c>WithPaxos</c>. They can be bound from a section of the app's configuration. If a property is null, the
/// app's HOCON or else the default applies. All other settings of <c>paxos</c> can only be set in HOCON.
/// </summary>
public sealed class PaxosOptions
{
    /// <summary>The name of the cluster, the same on all nodes. The default is <c>paxos</c>.</summary>
    public string? Cluster { get; set; }

    /// <summary>The name of this node. It must be set here or in HOCON. With <see cref="AutoJoin"/>, the default is the host name.</summary>
    public string? Node { get; set; }

    /// <summary>
    /// The nodes that form the cluster at its first start, the same on all nodes. Each name has the address of the node's remoting, as
    /// HOST:PORT.
    /// </summary>
    public IDictionary<string, string>? Members { get; set; }

    /// <summary>
    /// True: this start orders the empty founders to found a new cluster, as <c>paxos init</c> does. It also works with
    /// <see cref="WaitUntilReady"/>. Take it from an argument or a variable of one start, and never from a file.
    /// </summary>
    public bool? Init { get; set; }

    /// <summary>
    /// True: the founders found a new cluster whenever all of them are empty, also if their volumes are only missing. Use it only for data
    /// that may be lost. The default is true if all founders are on loopback.
    /// </summary>
    public bool? Bootstrap { get; set; }

    /// <summary>
    /// True: if the data directory is empty, this node waits until it is added to the members of a cluster. Later this setting has no
    /// effect, so it may stay on.
    /// </summary>
    public bool? Join { get; set; }

    /// <summary>True: if the data directory is empty, this node joins the cluster if one exists, and otherwise waits for the order to found it.</summary>
    public bool? AutoJoin { get; set; }

    /// <summary>The ids of the nodes that form the cluster. Use it instead of <see cref="Members"/> if their addresses are discovered.</summary>
    public IList<string>? Founders { get; set; }

    /// <summary>How this node finds the addresses of the others.</summary>
    public PaxosDiscoveryOptions? Discovery { get; set; }

    /// <summary>A role of Akka.Cluster. Its nodes use <see cref="AutoJoin"/>, and all other nodes are clients. Gossip gives the addresses.</summary>
    public string? ClusterRole { get; set; }

    /// <summary>Lets the leader add nodes and replace lost voters.</summary>
    public PaxosHealingOptions? Healing { get; set; }

    /// <summary>The address of this node, as HOST:PORT. Only needed if this node is not one of <see cref="Members"/>.</summary>
    public string? Address { get; set; }

    /// <summary>The directory in which this node keeps its data. Each node needs its own.</summary>
    public string? DataDirectory { get; set; }

    /// <summary>
    /// Where a new node keeps its logs, by default in segments. Those of an existing node stay until <c>paxos journal move</c> moves them.
    /// </summary>
    public PaxosJournal? Journal { get; set; }

    /// <summary>
    /// Keeps the journal in a database instead of the data directory. <see cref="Journal"/> must then not be <c>Segments</c>.
    /// <see cref="TemporaryData"/> ignores this option. With <see cref="SingleNode"/>, an empty provider or connection string turns it off.
    /// </summary>
    public PaxosDatabaseOptions? Database { get; set; }

    /// <summary>
    /// The file with the certificate and the private key of this node, such as <c>a.pem</c> from <c>paxos certificates</c>. It turns
    /// TLS on for Akka.Remote, whose addresses then begin with <c>akka.ssl.tcp</c>. A renewed file needs no restart.
    /// </summary>
    public string? Certificate { get; set; }

    /// <summary>The file with the trusted CAs, such as <c>authority.pem</c>. A node with TLS needs it.</summary>
    public string? Authority { get; set; }

    /// <summary>
    /// True: the node may listen without TLS on an address that other machines reach. Everyone who reaches it can then read and write
    /// everything, so use it only on a private network.
    /// </summary>
    public bool? Insecure { get; set; }

    /// <summary>How long an operation may take.</summary>
    public TimeSpan? OperationTimeout { get; set; }

    /// <summary>
    /// True, for development and tests: the app is a cluster of one, on a free port of 127.0.0.1. It ignores <see cref="Members"/> and all
    /// other ways to find nodes, uses no <see cref="Certificate"/>, and refuses the data directory of a larger cluster.
    /// In the environment Production, the app does not start if its settings also name other nodes.
    /// </summary>
    public bool? SingleNode { get; set; }

    /// <summary>
    /// True, only with <see cref="SingleNode"/>: the data is in a new temporary directory, which is deleted at the end. It never reaches a
    /// <see cref="Database"/>.
    /// </summary>
    public bool? TemporaryData { get; set; }

    /// <summary>
    /// True: the host's start waits until the node is ready. So the web server, and hosted services that were added after <c>AddAkka</c>,
    /// start only when calls are served. <c>HostOptions.StartupTimeout</c> limits the wait. It ignores a state machine that a majority
    /// of the voters lacks, so that a rollout can add one.
    /// </summary>
    public bool WaitUntilReady { get; set; }

    /// <summary>
    /// True, the default: the actor system uses a scheduler that sleeps until a task is due, which saves most of an idle node's CPU time.
    /// It runs the app's timers too. False: Akka's scheduler. Any other scheduler that the app names in HOCON overrides both.
    /// </summary>
    public bool UseSleepingScheduler { get; set; } = true;

    /// <summary>
    /// True: the app shuts down when <see cref="PaxosExtension.WhenQuarantined"/> completes, for example because Akka.Cluster has removed
    /// it. Let a supervisor restart the app.
    /// </summary>
    public bool? ExitOnQuarantine { get; set; }

    /// <summary>The app's state machines, and other settings that a configuration file cannot express.</summary>
    public PaxosSetup? Setup { get; set; }

    /// <summary>Returns the database that the node uses, or null.</summary>
    /// <param name="earlier">The HOCON that the app has added before these options.</param>
    internal PaxosDatabaseOptions? DatabaseInUse(Config earlier)
    {
        if (TemporaryData ?? SettingText.Flag(earlier.GetString("paxos.temporary-data") ?? "") == true)
            return null;
        // A member of a cluster refuses empty values, because an unset secret must not choose another journal.
        return (SingleNode ?? Remoting.SingleNode.IsOn(earlier)) && Database is { IsEmpty: true } ? null : Database;
    }

    /// <param name="usesDatabase">True if <see cref="DatabaseInUse"/> has returned one.</param>
    internal string ToHocon(bool usesDatabase = false) => Hocon.Section(
        "paxos",
        ("cluster", Cluster),
        ("node", Node),
        ("members", Members?.ToDictionary(member => member.Key, member => (object?)Hocon.Settings(("address", member.Value)))),
        ("init", Init),
        ("bootstrap", Bootstrap),
        ("join", Join),
        ("auto-join", AutoJoin),
        ("founders", Founders),
        ("discovery", Discovery?.ToSettings()),
        ("cluster-role", ClusterRole),
        ("healing", Healing?.ToSettings()),
        ("quarantine", Hocon.Quarantine(ExitOnQuarantine)),
        ("single-node", SingleNode),
        ("temporary-data", TemporaryData),
        ("address", Address),
        ("data-dir", DataDirectory),
        ("journal-plugin", usesDatabase ? PaxosDatabaseOptions.Plugin(Journal) : JournalPlugin()),
        ("operation-timeout", Hocon.Duration(OperationTimeout)));

    private string? JournalPlugin() => Journal switch
    {
        null => null,
        PaxosJournal.Sql => JournalChoice.SqlSection,
        PaxosJournal.Segments => SegmentJournal.Section,
        _ => throw new PaxosConfigurationException($"The option Journal is {Journal}. Use Sql or Segments."),
    };
}

/// <summary>A journal plugin of Akka.Persistence. Both sync every write before it is acknowledged.</summary>
public enum PaxosJournal
{
    /// <summary>Akka.Persistence.Sql with SQLite.</summary>
    Sql,

    /// <summary>Append-only files, the default. They have the lower latency.</summary>
    Segments,
}

/// <summary>How a node or a client finds the addresses of the nodes. If a property is null, the app's HOCON or else the default applies.</summary>
public sealed class PaxosDiscoveryOptions
{
    /// <summary><c>dns</c>, <c>config</c>, or another method of Akka.Discovery that the app has installed, such as <c>kubernetes-api</c>.</summary>
    public string? Method { get; set; }

    /// <summary>The name that the method looks up. For <c>dns</c>, it is a host name with the addresses of all nodes.</summary>
    public string? ServiceName { get; set; }

    /// <summary>The name of the port of remoting, for methods that know several ports of a node.</summary>
    public string? PortName { get; set; }

    /// <summary>The port of remoting. It overrides the ports that the method gives. <c>dns</c> needs it.</summary>
    public int? Port { get; set; }

    internal object ToSettings() => Hocon.Settings(("method", Method), ("service-name", ServiceName), ("port-name", PortName), ("port", Port));
}
