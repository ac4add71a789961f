using Akka.Configuration;

namespace Paxos.Actors.Settings;

/// <summary>Finds the settings that a single node ignores, although they say that the app has other nodes.</summary>
internal static class OtherNodes
{
    /// <summary>Returns the first setting that names or finds another node, or null.</summary>
    /// <param name="paxos">The section <c>paxos</c>, with its defaults.</param>
    public static string? SettingIn(Config paxos)
    {
        var read = new SettingReader(paxos, "paxos");
        return HasAnother([.. paxos.GetValue("members")?.GetObject()?.Items.Keys.AsEnumerable() ?? []]) ? SettingNames.Members
            : HasAnother(read.Texts("founders")) ? "paxos.founders"
            : read.Text("discovery.method") is not "" ? "paxos.discovery"
            : read.Text("cluster-role") is not "" ? "paxos.cluster-role"
            : read.Flag("join") ? "paxos.join"
            : null;

        bool HasAnother(IReadOnlyList<string> ids) =>
            ids.Count > 1 || (ids is [var only] && read.Text("node") is not "" and var own && own != only);
    }
}
