using System.Text;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>
/// Remembers which protocol keeps the log of each group. No protocol can read the journal of another one, so a node with another protocol
/// would begin with an empty log. A directory without the file is of an earlier version, and all its groups use Paxos.
/// </summary>
internal sealed class ProtocolsFile(string directory, DurableFile files)
{
    public const string Name = "protocols";

    private readonly string path = Path.Combine(directory, Name);

    /// <summary>Called before the identity is written, so a node with an identity keeps its protocols.</summary>
    /// <param name="protocols">The protocol of each group that the node hosts.</param>
    public void Write(IReadOnlyDictionary<string, string> protocols)
    {
        if (protocols.Count > 0)
            files.Replace(path, Encode(protocols));
    }

    /// <summary>Returns null if the file is damaged. It is empty if there is no file.</summary>
    public static IReadOnlyDictionary<string, string>? Read(string directory)
    {
        var path = Path.Combine(directory, Name);
        return File.Exists(path) ? Decode(File.ReadAllBytes(path)) : [];
    }

    /// <summary>Refuses another protocol for a known group, and adds new groups.</summary>
    public void Check(IReadOnlyDictionary<string, string> protocols)
    {
        var exists = File.Exists(path);
        if ((exists ? Decode(File.ReadAllBytes(path)) : []) is not { } known)
        {
            throw new PaxosConfigurationException(
                $"The file {path} is damaged: its checksum does not match. It holds the protocol of each group. Restore it as it was when "
                + "the node last ran, or copy it from another node of this cluster.");
        }
        foreach (var (group, wanted) in protocols)
        {
            var made = known.GetValueOrDefault(group, exists ? wanted : ProtocolNames.Paxos);
            if (made != wanted)
                throw Other(group, made, wanted);
        }
        if (protocols.Keys.All(known.ContainsKey))
            return;
        foreach (var (group, wanted) in protocols)
            known[group] = wanted;
        Write(known);
    }

    private PaxosConfigurationException Other(string group, string made, string wanted)
    {
        var setting = group == GroupId.Default.ToString() ? "paxos.protocol" : $"paxos.protocol or paxos.protocols.{group}";
        return new PaxosConfigurationException(
            $"The log of group '{group}' is to use {wanted} ({setting}), but this node's data was made with {made} (file {path}). Nothing was "
            + $"changed. Start the node with {made} again (--protocol {made}). To change the protocol, first stop the clients, "
            + "because a backup lacks all later writes. Then run 'paxos backup', stop the nodes, keep their data directories, and begin "
            + "a new cluster in new directories with 'paxos restore --replace --protocol'.");
    }

    private static byte[] Encode(IReadOnlyDictionary<string, string> protocols)
    {
        var text = string.Concat(protocols.OrderBy(each => each.Key, StringComparer.Ordinal).Select(each => $"{each.Key} {each.Value}\n"));
        return ChecksummedText.Encode(text);
    }

    // Returns null if the file is damaged.
    private static Dictionary<string, string>? Decode(ReadOnlySpan<byte> bytes)
    {
        var protocols = new Dictionary<string, string>();
        // The last line is the checksum. A group may have that name too.
        foreach (var line in Encoding.UTF8.GetString(bytes).Split('\n', StringSplitOptions.RemoveEmptyEntries).SkipLast(1))
        {
            if (line.Split(' ') is not [var group, var protocol] || !protocols.TryAdd(group, protocol))
                return null;
        }
        return bytes.SequenceEqual(Encode(protocols)) ? protocols : null;
    }
}
