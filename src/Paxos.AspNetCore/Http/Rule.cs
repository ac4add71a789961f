namespace Paxos.AspNetCore.Http;

/// <summary>What a request needs if the cluster has users.</summary>
internal enum Rule
{
    /// <summary>Nothing, because load balancers ask without a name.</summary>
    Open,

    /// <summary>Any permission.</summary>
    User,

    /// <summary>A user who is known not to be removed. The route itself checks the permissions.</summary>
    CurrentUser,

    /// <summary>The permission to read or write the key or name at the end of the path.</summary>
    Key,

    /// <summary>The permission to read or write all keys with the prefix in the query.</summary>
    Prefix,

    /// <summary>The permission to read all keys.</summary>
    ReadAll,

    /// <summary>The permission to administer some keys. The route itself checks which.</summary>
    SomeAdmin,

    /// <summary>The permission to administer everything.</summary>
    Admin,

    /// <summary>Like <see cref="Admin"/>, for a node that has stopped and cannot ask whether the user was removed.</summary>
    LastKnownAdmin,
}
