namespace Paxos.Node.Hosting;

/// <summary>The options of <c>paxos node</c>, not checked yet.</summary>
internal sealed record NodeOptions
{
    public string? ConfigFile { get; init; }

    public string? Id { get; init; }

    public string? Bind { get; init; }

    public string? Http { get; init; }

    public string? ZooKeeper { get; init; }

    public string? Protocol { get; init; }

    public string? LogFormat { get; init; }

    public string? Data { get; init; }

    public string? Members { get; init; }

    public bool Init { get; init; }

    public bool Bootstrap { get; init; }

    public bool Join { get; init; }

    public MembershipOptions Membership { get; init; } = new();

    public bool Users { get; init; }

    /// <summary>All ports may be open to other machines without authentication.</summary>
    public bool Insecure { get; init; }

    /// <summary>The settings of TLS, as HOCON.</summary>
    public string Tls { get; init; } = "";

    /// <summary>The settings in environment variables. They override the file, and the options override them.</summary>
    public EnvironmentSettings Environment { get; init; } = EnvironmentSettings.None;
}
