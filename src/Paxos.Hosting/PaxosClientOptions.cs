namespace Paxos.Hosting;

/// <summary>
/// The settings of an app that is not a member, for <c>WithPaxosClient</c>. They can be bound from a section of the app's configuration.
/// If a property is null, the app's HOCON or else the default applies. All other settings of <c>paxos.client</c> can only be set in HOCON.
/// </summary>
public sealed class PaxosClientOptions
{
    /// <summary>The name of the members' actor systems. The default is <c>paxos</c>.</summary>
    public string? System { get; set; }

    /// <summary>The members' <see cref="PaxosOptions.Cluster"/>, with the same default. The app uses no cluster of another name.</summary>
    public string? Cluster { get; set; }

    /// <summary>
    /// The addresses of some members' remoting, each as HOST:PORT. Without <see cref="Discovery"/>, they must be set here or in HOCON. A
    /// configuration may have them as one text with commas, which replaces the whole list of an earlier file.
    /// </summary>
    public IList<string>? Contacts { get; set; }

    /// <summary>How the app finds more contacts.</summary>
    public PaxosDiscoveryOptions? Discovery { get; set; }

    /// <summary>The token from <c>paxos users add</c>, if the cluster has users. Without it, the user is the one in the app's certificate.</summary>
    public string? Token { get; set; }

    /// <summary>
    /// The file with the certificate and the private key of this app, such as <c>shop.pem</c> from <c>paxos certificates</c>. It turns
    /// TLS on for Akka.Remote, whose addresses then begin with <c>akka.ssl.tcp</c>. A renewed file needs no restart.
    /// </summary>
    public string? Certificate { get; set; }

    /// <summary>The file with the trusted CAs, such as <c>authority.pem</c>. A client with TLS needs it.</summary>
    public string? Authority { get; set; }

    /// <summary>True: the client may call other machines without TLS. Use it only on a private network.</summary>
    public bool? Insecure { get; set; }

    /// <summary>How long an operation may take.</summary>
    public TimeSpan? OperationTimeout { get; set; }

    /// <summary>True: the host's start waits until a member serves calls. <c>HostOptions.StartupTimeout</c> limits the wait.</summary>
    public bool WaitUntilReady { get; set; }

    /// <summary>True: the app shuts down if quarantines have kept it from all members for 30 s. Let a supervisor restart it.</summary>
    public bool? ExitOnQuarantine { get; set; }

    internal string ToHocon() => $"{Hocon.Section("paxos", ("quarantine", Hocon.Quarantine(ExitOnQuarantine)))}\n" + Hocon.Section(
        "paxos.client",
        ("system", System),
        ("cluster", Cluster),
        ("contacts", Contacts),
        ("discovery", Discovery?.ToSettings()),
        ("token", Token),
        ("operation-timeout", Hocon.Duration(OperationTimeout)));
}
