namespace Paxos.ZooKeeper.Tree;

/// <summary>Settings of the client's server. The log has them with each request, because other servers may have other settings.</summary>
[Flags]
internal enum RequestOptions
{
    /// <summary>Writes beyond a hard quota are refused.</summary>
    EnforceQuota = 1,

    AllowReconfig = 2,

    /// <summary>Access control lists may name users of SASL.</summary>
    AllowSasl = 4,

    /// <summary>Access control lists may name the subjects of certificates.</summary>
    AllowX509 = 8,
}
