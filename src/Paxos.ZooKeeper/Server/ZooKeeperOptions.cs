using Akka.Configuration;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Remoting;
using Paxos.ZooKeeper.Server;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper;

/// <summary>How a node serves ZooKeeper's clients.</summary>
public sealed record ZooKeeperOptions
{
    // Each node holds a request in memory several times.
    internal const int MaxMaxRequestBytes = 64 * 1024 * 1024;
    internal const int DefaultRequestBytes = 1_048_575;
    internal const int DefaultWatchBytes = 1024 * 1024 * 1024;

    /// <summary>The address on which the node listens, as HOST:PORT, for example "0.0.0.0:2181". Empty: it only listens with TLS.</summary>
    public string Address { get; init; } = "127.0.0.1:2181";

    /// <summary>
    /// The address on which the node listens with TLS, as HOST:PORT. It uses the certificate of the actor system. Empty: there is none.
    /// </summary>
    public string SecureAddress { get; init; } = "";

    /// <summary>True: with TLS, each client needs a certificate.</summary>
    public bool NeedsCertificate { get; init; } = true;

    /// <summary>True: the node only serves clients that have used one of the <see cref="AuthSchemes"/>.</summary>
    public bool EnforcesAuth { get; init; }

    /// <summary>Some of digest, sasl, x509 and ip.</summary>
    public IReadOnlyList<string> AuthSchemes { get; init; } = [];

    /// <summary>
    /// ZooKeeper's tickTime. The leader's value applies.
    /// </summary>
    public TimeSpan Tick { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The shortest session timeout that a client gets (minSessionTimeout), at least one tick. Null: 2 ticks.</summary>
    public TimeSpan? MinSessionTimeout { get; init; }

    /// <summary>The longest session timeout that a client gets (maxSessionTimeout). Null: 20 ticks.</summary>
    public TimeSpan? MaxSessionTimeout { get; init; }

    /// <summary>
    /// The hash of the scheme digest (digestAlg): SHA1, SHA-256, SHA-384, SHA-512, SHA3-256, SHA3-384, SHA3-512 or MD5. It must be the same on
    /// all nodes.
    /// </summary>
    public string DigestAlgorithm { get; init; } = "SHA1";

    /// <summary>The interval at which containers and TTL nodes are deleted. The leader's value applies.</summary>
    public TimeSpan CleanEvery { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The super user, who passes every check: "super:" and the base64 of the digest of "super:PASSWORD". Null: none.</summary>
    public string? SuperDigest { get; init; }

    /// <summary>The users of SASL with DIGEST-MD5, such as "ann:secret". Empty: the node does not know SASL.</summary>
    public IReadOnlyList<string> SaslUsers { get; init; } = [];

    /// <summary>True: writes beyond a hard quota are refused. Otherwise, quotas are only counted.</summary>
    public bool EnforcesQuota { get; init; }

    /// <summary>True: a node without a leader serves clients that accept a read-only connection.</summary>
    public bool ReadOnlyMode { get; init; }

    /// <summary>
    /// True: the super user may add and remove observers in /zookeeper/config with a reconfig. The members of the cluster are not changed
    /// that way.
    /// </summary>
    public bool AllowsReconfig { get; init; }

    /// <summary>The maximum number of connections to this node. 0: no limit.</summary>
    public int MaxConnections { get; init; } = 10_000;

    /// <summary>The maximum number of connections from one client address. 0: no limit.</summary>
    public int MaxConnectionsPerAddress { get; init; } = 60;

    /// <summary>The maximum number of sessions in the whole cluster. This node opens no more beyond it. 0: no limit.</summary>
    public int MaxSessions { get; init; } = 100_000;

    /// <summary>The maximum number of watches of one connection. 0: no limit.</summary>
    public int MaxWatchesPerConnection { get; init; } = 10_000_000;

    /// <summary>The maximum size of the watches of all connections, in bytes. The default yields to the node's memory budget.</summary>
    public int MaxWatchBytes { get; init; } = DefaultWatchBytes;

    /// <summary>
    /// The maximum size of the requests, replies and events that wait in all connections, in bytes. At most 1/16 of the node's memory is
    /// used. From half of the limit, connections that are far behind must wait.
    /// At twice the limit, connections with more than 64 KiB are closed.
    /// </summary>
    public int MaxBufferedBytes { get; init; } = 1024 * 1024 * 1024;

    /// <summary>How long a new connection may take to send its first request.</summary>
    public TimeSpan FirstRequestWithin { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The maximum size of a request in bytes (jute.maxbuffer), at most 64 MiB.</summary>
    public int MaxRequestBytes { get; init; } = DefaultRequestBytes;

    /// <summary>
    /// Writes wait to share a disk write only if the node expects a group of at least this many. 0: they never wait.
    /// </summary>
    public int GroupCommitMinWrites { get; init; } = 32;

    /// <summary>The longest time for which a write waits for others. It waits less if the log is fast.</summary>
    public TimeSpan GroupCommitMaxDelay { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>True: "exists" needs the permission READ, as in ZooKeeper since 3.8.4. Otherwise it needs none.</summary>
    public bool ExistsNeedsRead { get; init; }

    /// <summary>The four-letter words that the node answers. "*": all. With <see cref="ReadOnlyMode"/>, it also answers "isro".</summary>
    public IReadOnlyList<string> Words { get; init; } = ["srvr"];

    /// <summary>The ports that other machines can use without authentication.</summary>
    internal IEnumerable<OpenPort> OpenPorts
    {
        get
        {
            // With digest, a client invents its name and password. With ip, it needs neither.
            if (EnforcesAuth && AuthSchemes.All(scheme => scheme is AccessRules.Sasl or AccessRules.X509))
                return [];
            string[] addresses = NeedsCertificate ? [Address] : [Address, SecureAddress];
            return addresses
                .Where(address => address.Length > 0 && !OpenPort.IsLocal(address[..Math.Max(0, address.LastIndexOf(':'))]))
                .Select(address => new OpenPort(
                    OpenPort.ZooKeeper,
                    address,
                    "connect as one of ZooKeeper's clients",
                    "To prevent that, use paxos.zookeeper.secure-address, or enforce.auth with sasl."));
        }
    }

    internal (int Min, int Max) SessionTimeoutsMs => (Ms(MinSessionTimeout ?? (2 * Tick)), Ms(MaxSessionTimeout ?? (20 * Tick)));

    /// <exception cref="PaxosConfigurationException">The options contradict each other, or cannot work here.</exception>
    internal void Check()
    {
        // The sessions are checked eight times per tick, and the tree stores the tick in 32 bits.
        if (Tick.TotalMilliseconds is < 8 or > uint.MaxValue)
            throw Wrong("tick", "must be 8 ms to 49 days");
        if (TimerLimits.Finite(FirstRequestWithin) <= TimeSpan.Zero)
            throw Wrong("first-request-within", "must be longer than 0");
        var (min, max) = SessionTimeoutsMs;
        if (min < Ms(Tick))
            throw Wrong("min-session-timeout", $"is {min} ms, which is less than a tick. Raise it, or lower paxos.zookeeper.tick");
        if (max < min)
            throw Wrong("max-session-timeout", $"is {max} ms, which is less than the {min} ms of paxos.zookeeper.min-session-timeout");
        if (MaxRequestBytes > MaxMaxRequestBytes)
            throw Wrong("max-request-bytes", $"is {MaxRequestBytes}, but must be {MaxMaxRequestBytes} or less");
        if (Digests.Problem(DigestAlgorithm) is { } problem)
            throw Wrong("digest-algorithm", problem);

        static PaxosConfigurationException Wrong(string setting, string what) => SettingReader.Wrong("paxos.zookeeper", setting, what);
    }

    private static int Ms(TimeSpan time) => (int)Math.Min(time.TotalMilliseconds, int.MaxValue);

    internal RequestOptions ForRequests =>
        (EnforcesQuota ? RequestOptions.EnforceQuota : 0)
        | (AllowsReconfig ? RequestOptions.AllowReconfig : 0)
        | (SaslUsers.Count > 0 ? RequestOptions.AllowSasl : 0)
        | (SecureAddress.Length > 0 ? RequestOptions.AllowX509 : 0);

    private bool Knows(string scheme) => scheme switch
    {
        AccessRules.Digest or AccessRules.Ip => true,
        AccessRules.Sasl => SaslUsers.Count > 0,
        AccessRules.X509 => SecureAddress.Length > 0,
        _ => false,
    };

    /// <summary>Returns every setting with its default.</summary>
    public static Config DefaultConfig() => ConfigurationFactory.FromResource<ZooKeeperOptions>("Paxos.ZooKeeper.reference.conf");

    /// <summary>Reads the section <c>paxos.zookeeper</c>. Null: it has no address, so the node does not serve ZooKeeper's clients.</summary>
    /// <exception cref="PaxosConfigurationException">A setting is wrong.</exception>
    public static ZooKeeperOptions? Read(Config config)
    {
        var defaults = DefaultConfig();
        // If the name of the address is misspelled, the node gets no server that would report it.
        SettingCheck.Run(config, defaults);
        var section = new SettingReader(config.WithFallback(defaults).GetConfig("paxos.zookeeper"), "paxos.zookeeper");
        var (address, secureAddress) = (section.Text("address"), section.Text("secure-address"));
        var options = new ZooKeeperOptions
        {
            Address = address,
            SecureAddress = secureAddress,
            NeedsCertificate = section.Flag("require-certificate"),
            EnforcesAuth = section.Flag("enforce.auth.enabled"),
            AuthSchemes = section.Words("enforce.auth.schemes"),
            Tick = section.Duration("tick"),
            MinSessionTimeout = section.DurationOrAuto("min-session-timeout"),
            MaxSessionTimeout = section.DurationOrAuto("max-session-timeout"),
            DigestAlgorithm = section.Text("digest-algorithm").ToUpperInvariant(),
            CleanEvery = section.Duration("clean-every"),
            SuperDigest = section.Text("super-digest") is { Length: > 0 } digest ? digest : null,
            SaslUsers = section.Texts("sasl-users"),
            EnforcesQuota = section.Flag("enforce-quota"),
            ReadOnlyMode = section.Flag("read-only-mode"),
            AllowsReconfig = section.Flag("reconfig"),
            MaxConnections = section.Number("max-connections", 0, int.MaxValue),
            MaxConnectionsPerAddress = section.Number("max-connections-per-address", 0, int.MaxValue),
            MaxSessions = section.Number("max-sessions", 0, int.MaxValue),
            MaxWatchesPerConnection = section.Number("max-watches-per-connection", 0, int.MaxValue),
            MaxWatchBytes = section.AtLeastOne("max-watch-bytes"),
            MaxBufferedBytes = section.AtLeastOne("max-buffered-bytes"),
            FirstRequestWithin = section.Duration("first-request-within"),
            MaxRequestBytes = section.Number("max-request-bytes", 1, MaxMaxRequestBytes),
            GroupCommitMinWrites = section.Number("group-commit.min-writes", 0, int.MaxValue),
            GroupCommitMaxDelay = section.Duration("group-commit.max-delay"),
            ExistsNeedsRead = section.Flag("exists-needs-read"),
            Words = section.Words("four-letter-words"),
        };
        if (options.EnforcesAuth && options.AuthSchemes.Count == 0)
            throw section.Wrong("enforce.auth.schemes", "is empty. Name the schemes with which clients may authenticate, such as digest");
        if (options.AuthSchemes.FirstOrDefault(scheme => !options.Knows(scheme)) is { } unknown)
            throw section.Wrong("enforce.auth.schemes", $"has '{unknown}'. Use digest, ip, sasl (with sasl-users) or x509 (with secure-address)");
        options.Check();
        return address.Length == 0 && secureAddress.Length == 0 ? null : options;
    }
}
