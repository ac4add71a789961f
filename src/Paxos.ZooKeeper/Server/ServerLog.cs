using System.Net;
using Akka.Event;
using Paxos.Remoting;
using Paxos.Remoting.Sockets;

namespace Paxos.ZooKeeper.Server;

/// <summary>Logs what goes wrong between this server and its clients. Each kind of trouble gets at most one line a minute.</summary>
internal sealed class ServerLog(ILoggingAdapter log, PortCounts? counts = null)
{
    private readonly LogThrottle throttle = new(LogThrottle.Minute, log);

    public void OnMode(ServingMode mode) => log.Info(mode switch
    {
        ServingMode.Full => "ZooKeeper's clients are served.",
        ServingMode.ReadOnly => "There is no leader. ZooKeeper's clients can only read.",
        _ => "There is no leader. The connections of ZooKeeper's clients are closed.",
    });

    /// <summary>A limit has refused something.</summary>
    /// <param name="limit">The name of the setting.</param>
    public void OnLimit(string limit, string what)
    {
        counts?.RefusalsOf(PortCounts.ZooKeeper, limit).Add();
        throttle.Warn($"{what} (paxos.zookeeper.{limit}).", key: limit);
    }

    public void OnClientAhead(long seen, long own) => throttle.Warn(
        $"A client has seen zxid 0x{seen:x}, but the cluster is at 0x{own:x}. The cluster has lost its data, or the client knew another "
        + "one. A client whose session is unknown is told that it has expired.",
        key: nameof(OnClientAhead));

    public void OnGarbage(IPAddress address, string reason) =>
        throttle.Warn($"{address} has sent something that is not a request of a ZooKeeper client. {reason}", key: $"garbage {address}");

    public void OnTls(IPAddress address) =>
        throttle.Warn($"{address} uses TLS, but has connected to paxos.zookeeper.address. The address for TLS is paxos.zookeeper.secure-address.");

    public void OnNotAuthenticated(IPAddress address, IEnumerable<string> schemes) => throttle.Warn(
        $"A ZooKeeper client at {address} was refused, because it has used none of the schemes {string.Join(", ", schemes)} (paxos.zookeeper.enforce.auth).");

    public void OnAcceptFailed(Exception reason) =>
        throttle.Warn($"A connection of a ZooKeeper client could not be accepted: {reason.Message}", key: "accept");

    public void OnQuota(string path, string usage, string limits) =>
        throttle.Warn($"{path} and the nodes below it exceed their quota: {usage}, the limits are {limits}.", key: $"quota {path}");

    /// <summary>Logs a warning that the caller has throttled.</summary>
    public void Warn(string text) => log.Warning("{0}", text);

    public void OnBug(Exception bug)
    {
        if (throttle.IsDue($"bug {bug.GetType()} {bug.TargetSite}"))
            log.Error(bug, "A bug in the ZooKeeper service. The client's connection is closed.");
    }
}
