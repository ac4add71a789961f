using System.Text;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>
/// The last known addresses of the other nodes. They only help to find the nodes after a restart, so damaged lines are ignored.
/// </summary>
internal sealed class AddressFile(string path, DurableFile files)
{
    private byte[] written = [];

    public Dictionary<NodeId, string> Read()
    {
        var addresses = new Dictionary<NodeId, string>();
        try
        {
            written = File.ReadAllBytes(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A new node has no such file.
            return addresses;
        }
        foreach (var line in Encoding.UTF8.GetString(written).Split('\n'))
        {
            if (line.Split(' ') is [var node, var address] && NodeId.IsValid(node))
                addresses[new NodeId(node)] = address;
        }
        return addresses;
    }

    public void Write(IReadOnlyDictionary<NodeId, string> addresses)
    {
        var bytes = Encoding.UTF8.GetBytes(string.Concat(addresses.OrderBy(known => known.Key).Select(known => $"{known.Key} {known.Value}\n")));
        if (bytes.AsSpan().SequenceEqual(written))
            return;
        files.Replace(path, bytes);
        written = bytes;
    }
}
