using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;

namespace Paxos.Actors.Storage;

/// <summary>Marks the data directory that a single node has created. With other members in the settings, it would stay alone.</summary>
internal static class SingleNodeMark
{
    private const string Name = "single-node";

    public static bool IsIn(PaxosSettings settings) => File.Exists(Path.Combine(settings.DataDirectory, Name));

    /// <exception cref="PaxosConfigurationException">A single node has created the directory, and the settings name a cluster.</exception>
    public static void Apply(PaxosSettings settings, DataDirectory directory)
    {
        var path = Path.GetFullPath(Path.Combine(settings.DataDirectory, Name));
        if (settings.IsSingleNode && !directory.IsFormed)
            new DurableFile().Replace(path, "This directory was created with paxos.single-node.\n"u8);
        if (settings.IsSingleNode || !IsIn(settings))
            return;
        if (settings.Members.Count > 1 || settings.Join)
        {
            throw new PaxosConfigurationException(
                "This data directory was created with paxos.single-node, so the node would stay a cluster of its own. Give it a new "
                + $"directory. To keep the data, and to add the other nodes with 'paxos members add', delete the file {path}.");
        }
        // From now on, the cluster may get more members.
        File.Delete(path);
    }
}
