using System.Net;

namespace Paxos.ZooKeeper.Server;

/// <summary>The network side of a client's connection: a socket, or a link of the simulator.</summary>
internal interface IClientLink
{
    IPEndPoint Address { get; }

    /// <summary>The subject of the client's certificate. Null: the client has none.</summary>
    string? Subject => null;

    bool UsesTls => false;

    /// <summary>Reads at least one request, and all others that have arrived. Returns false if the connection has ended.</summary>
    /// <exception cref="FormatException">A frame is too long or too short.</exception>
    Task<bool> ReadAllAsync(List<ClientRequest> requests);

    /// <summary>Sends whole frames. The caller must not change them before the task ends.</summary>
    Task SendAsync(ReadOnlyMemory<byte> frames);

    /// <summary>Runs the work soon, but not within this call.</summary>
    void Start(Func<Task> work);

    /// <summary>Like <see cref="Start"/>, but may use this thread, which the log may need. So the work must be short.</summary>
    void StartShort(Func<Task> work) => Start(work);

    /// <summary>Closes the connection. Both ends notice.</summary>
    void Close();
}
