using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Protocol.Registers;
using Paxos.Remoting;
using Paxos.Remoting.Security;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Transport;

/// <summary>Refuses settings of Akka.Remote with which a node cannot work, and warns of doubtful ones.</summary>
internal static class RemotingCheck
{
    public const string FrameSetting = "akka.remote.dot-netty.tcp.maximum-frame-size";

    private const int FrameOverhead = 8 * 1024;
    private const uint EnvelopeBytes = 2 * 1024;

    public static void Check(ExtendedActorSystem system, PaxosSettings settings)
    {
        StartCheck.RefuseArtery(system.Settings.Config);
        var own = AkkaTransport.AddressOf(system, settings.Self);
        var actual = system.Provider.DefaultAddress;
        CheckMembers(system, settings);
        if (actual.Host is null)
        {
            throw new PaxosConfigurationException(
                "This actor system has no remoting, so no other node could reach it. Set akka.actor.provider = remote (or cluster).");
        }
        // Our own transport has taken the address by itself.
        if (settings.IsSingleNode && AddressQuery.Of(system) is null
            && system.Settings.Config.GetString("akka.remote.dot-netty.tcp.hostname") != SingleNode.Host)
        {
            throw SettingReader.Wrong(
                "paxos", "single-node", $"is on, so akka.remote.dot-netty.tcp.hostname must be {SingleNode.Host}");
        }
        if (own != actual)
        {
            throw new PaxosConfigurationException(
                $"The setting {settings.AddressSetting} means {own}, but this actor system has the address {actual}. The other "
                + "nodes could not reach it. Set akka.remote.dot-netty.tcp.hostname and .port to the member's address. If the node "
                + "listens elsewhere, as with the mapped ports of a container, set .public-hostname and .public-port to it instead.");
        }
        var log = Logging.GetLogger(system, typeof(AkkaTransport));
        if (Tls.Of(system) is { } tls)
            NodeCertificate.Check(tls, settings, actual.Host, log);
        OpenPort.Check(settings, StartCheck.OpenPortOf(system, system.Settings.Config), log);
        var gate = system.Settings.Config.GetTimeSpan("akka.remote.retry-gate-closed-for");
        if (gate > settings.HeartbeatInterval)
        {
            log.Warning(
                "After a failed connection, Akka.Remote drops all messages to a node for {0:F1} s (akka.remote.retry-gate-closed-for). Set "
                + "it to 200ms. Otherwise, a node that comes back cannot be reached for that long.", gate.TotalSeconds);
        }
        WarnOfLoopback(system);
        CheckFrame(system);
    }

    public static void CheckMembers(ActorSystem system, PaxosSettings settings)
    {
        foreach (var member in settings.Members.Values.Where(member => member.Address is not ""))
            AkkaTransport.AddressOf(system, member);
    }

    // Debian's /etc/hosts gives a machine's own name the address 127.0.1.1, where no other machine can reach it.
    private static void WarnOfLoopback(ExtendedActorSystem system)
    {
        var host = system.Settings.Config.GetString("akka.remote.dot-netty.tcp.hostname");
        if (string.IsNullOrEmpty(host) || host == "localhost" || IPAddress.TryParse(host, out _))
            return;
        try
        {
            if (Array.Find(Dns.GetHostAddresses(host), IPAddress.IsLoopback) is { } loopback)
            {
                system.Log.Warning(
                    "This node listens on {0}, because that is the address of {1} on this machine (see /etc/hosts). Other machines cannot "
                    + "reach it there. If the cluster has any, set akka.remote.dot-netty.tcp.hostname = \"0.0.0.0\" and "
                    + "akka.remote.dot-netty.tcp.public-hostname = \"{1}\".",
                    loopback, host);
            }
        }
        catch (SocketException)
        {
            // The name could be resolved a moment ago, when remoting began to listen.
        }
    }

    /// <summary>Returns the size of the largest reply that a frame of this actor system carries.</summary>
    public static uint MaxReplyBytes(ActorSystem system) =>
        (uint)Math.Clamp(FrameOf(system), RegisterCommand.MaxValueBytes + FrameOverhead, int.MaxValue) - EnvelopeBytes;

    public static void CheckFrame(ActorSystem system)
    {
        // Remoting drops a larger message, and the sender would never find out.
        var frame = FrameOf(system);
        if (frame < RegisterCommand.MaxValueBytes + FrameOverhead)
        {
            throw new PaxosConfigurationException(
                $"The setting {FrameSetting} is {frame} bytes, but a value of "
                + $"{RegisterCommand.MaxValueBytes} bytes needs at least {RegisterCommand.MaxValueBytes + FrameOverhead}. "
                + "Add PaxosExtension.RemotingConfig() to the app's configuration as a fallback. It sets this and more.");
        }
    }

    private static long FrameOf(ActorSystem system) => system.Settings.Config.GetByteSize(FrameSetting) ?? 0;
}
