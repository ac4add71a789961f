using System.IO.Compression;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Apache;

/// <summary>Reads a file snapshot.ZXID.</summary>
internal static class Snapshot
{
    private const int Magic = 0x5A4B534E; // ZKSN

    // The path that follows the last node. The root itself has the empty path.
    private const string End = "/";

    // Means that the node is open to all.
    private const long OpenAcl = -1;

    // A node can get a new list while the snapshot is written. The log has the list then. Until it comes, the node is closed to all.
    private static readonly AclEntry[] MissingAcl = [new(0, AccessRules.World, AccessRules.Anyone)];

    /// <exception cref="FormatException">The file is damaged or incomplete.</exception>
    /// <exception cref="InvalidDataException">The compressed file is damaged.</exception>
    public static ReplayedTree Read(string path)
    {
        using var stream = new RecordStream(Open(path));
        if (stream.Read(FileHeader.Read) is not { Magic: Magic, Version: DataDirectory.FormatVersion })
            throw new FormatException("It is not a snapshot of ZooKeeper 3.5 to 3.8.");
        var tree = new ReplayedTree();
        for (var sessions = stream.Read(Int); sessions > 0; sessions--)
            tree.Open(stream.Read(StoredSession.Read));
        var acls = new Dictionary<long, AclEntry[]> { [OpenAcl] = AccessRules.OpenToAll };
        for (var lists = stream.Read(Int); lists > 0; lists--)
        {
            var list = stream.Read(StoredAcl.Read);
            acls[list.Id] = list.Entries ?? [];
        }
        while (stream.Read(Text) is var next && next != End)
        {
            var node = stream.Read(StoredNode.Read);
            tree.Add(next is "" or null ? PathRules.Root : next, node, acls.GetValueOrDefault(node.Acl, MissingAcl));
        }
        var checksum = stream.Checksum.Value;
        if (stream.Read(Seal.Read).Checksum != checksum)
            throw new FormatException("Its checksum is wrong.");
        // A digest may follow, which Apache's servers use to compare their trees.
        return tree;
    }

    private static Stream Open(string path)
    {
        var file = File.OpenRead(path);
        return Path.GetExtension(path) switch
        {
            ".gz" => new GZipStream(file, CompressionMode.Decompress),
            ".snappy" => Snappy.Unpack(file),
            _ => file,
        };
    }

    private static int Int(ref RecordReader reader) => reader.Int();

    private static string? Text(ref RecordReader reader) => reader.String();
}
