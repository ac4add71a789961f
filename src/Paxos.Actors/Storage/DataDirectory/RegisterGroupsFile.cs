using System.Globalization;
using System.Text;
using Paxos.Actors.Exceptions;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Storage;

/// <summary>
/// Remembers the number of register groups. With another number, the node would look for keys in the wrong groups. If the file is missing,
/// the number is 1.
/// </summary>
internal sealed class RegisterGroupsFile(string directory, DurableFile files)
{
    public const string Name = "register-groups";

    private readonly string path = Path.Combine(directory, Name);

    /// <summary>Called before the identity is written, so a node with an identity keeps its number.</summary>
    public void Write(KeyLayout groups)
    {
        if (groups != 1 || File.Exists(path))
            files.Replace(path, Encode(groups));
    }

    /// <summary>Returns null if the file is damaged.</summary>
    public static KeyLayout? Read(string directory)
    {
        var path = Path.Combine(directory, Name);
        return File.Exists(path) ? Decode(File.ReadAllBytes(path)) : 1;
    }

    public void Check(KeyLayout groups)
    {
        var made = Read(directory);
        if (made == null)
        {
            throw new PaxosConfigurationException(
                $"The file {path} is damaged: its checksum does not match. It holds the number of groups over which the registers are "
                + "spread. Restore it as it was when the node last ran, or copy it from another node of this cluster.");
        }
        if (made.Value.Groups != groups.Groups)
        {
            throw new PaxosConfigurationException(
                $"The setting paxos.registers.groups is {groups.Groups}, but this node's data was made with {made.Value.Groups} (file {path}). The node would "
                + $"not find most keys. Set it to {made.Value.Groups}. To change the number of groups, start a new cluster and copy the registers.");
        }
        if (made != groups)
        {
            throw new PaxosConfigurationException(
                $"The setting paxos.registers.group-segments is {groups.Segments}, but this node's data was made with {made.Value.Segments} (file {path}). "
                + $"The node would not find most keys. Set it to {made.Value.Segments}. To change it, start a new cluster and copy the registers.");
        }
    }

    private static byte[] Encode(KeyLayout groups)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"register groups {groups}\n");
        return ChecksummedText.Encode(text);
    }

    // Returns null if the file is damaged.
    private static KeyLayout? Decode(ReadOnlySpan<byte> bytes)
    {
        var first = Encoding.UTF8.GetString(bytes).Split('\n')[0];
        return KeyLayout.Parse(first[(first.LastIndexOf(' ') + 1)..]) is { } groups
            && bytes.SequenceEqual(Encode(groups)) ? groups : null;
    }
}
