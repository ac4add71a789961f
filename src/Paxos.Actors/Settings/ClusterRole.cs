using Akka.Configuration;
using Paxos.Remoting;

namespace Paxos.Actors.Settings;

/// <summary>Reads <c>paxos.cluster-role</c> from the settings of an actor system, which need not have the defaults of Paxos yet.</summary>
internal static class ClusterRole
{
    /// <summary>Returns the role, or an empty text.</summary>
    public static string In(Config config) =>
        SingleNode.IsOn(config) ? "" : SettingText.Unquoted(config.GetString("paxos.cluster-role") ?? "");

    /// <summary>Returns true if a role is set, and this node of Akka.Cluster does not have it.</summary>
    public static bool IsOnlyClient(Config config) =>
        In(config) is { Length: > 0 } role && SettingReader.TextsOf(config.GetValue("akka.cluster.roles"))?.Contains(role) != true;
}
