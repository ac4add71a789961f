using System.Globalization;
using System.Text;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Storage;

/// <summary>Keeps the <see cref="Announcement"/> of each other voter across restarts. Any thread may use it.</summary>
/// <remarks>
/// Invariant: every content that the file has ever had stays true. So it needs no sync. If it is missing, old or damaged, it proves less,
/// but it stops no node.
/// </remarks>
internal sealed class PeerStoresFile
{
    public const string Name = "peer-stores";

    // Former voters make room.
    private const int MaxPeers = 2 * Configuration.MaxVoters;

    private readonly Lock gate = new();
    private readonly string path;

    // The peer that has advanced last comes last.
    private readonly OrderedDictionary<NodeId, Announcement> peers = [];
    private bool isDirty;

    public PeerStoresFile(string directory)
    {
        path = Path.Combine(directory, Name);
        byte[] bytes = [];
        if (File.Exists(path))
            CleanUp.Try(() => bytes = File.ReadAllBytes(path));
        foreach (var known in Encoding.UTF8.GetString(bytes).Split('\n').Select(Parse).OfType<Announcement>())
            peers[known.Source.Id] = known;
        if (!bytes.AsSpan().StartsWith(Encode()))
            peers.Clear();
    }

    public Announcement? Of(NodeId peer)
    {
        lock (gate)
            return peers.TryGetValue(peer, out var known) ? known : null;
    }

    /// <inheritdoc cref="Announcement.Hear"/>
    public void Hear(Member source, ulong process, ulong position)
    {
        lock (gate)
        {
            var before = peers.GetValueOrDefault(source.Id);
            if (before.Hear(source, process, position) is var now && now == before)
                return;
            peers.Remove(source.Id);
            peers.Add(source.Id, now);
            if (peers.Count > MaxPeers)
                peers.RemoveAt(0);
            isDirty = true;
        }
    }

    /// <summary>Writes the file if it has changed. Only one thread may call it. After a failure, the next change tries again.</summary>
    public void Save()
    {
        byte[] bytes;
        lock (gate)
        {
            if (!isDirty)
                return;
            (bytes, isDirty) = (Encode(), false);
        }
        CleanUp.Try(() => PrivateFiles.Overwrite(path, bytes));
    }

    private static Announcement? Parse(string line) =>
        line.Split(' ') is [var node, var text, var process, var position, var earlier] && NodeId.IsValid(node)
        && Incarnation.TryParse(text, out var incarnation)
            ? new Announcement(new Member(new NodeId(node), incarnation), Number(process), Number(position), Number(earlier))
            : null;

    // The checksum refuses a file with a wrong number.
    private static ulong Number(string text) => ulong.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;

    private byte[] Encode() => ChecksummedText.Encode(string.Concat(peers.Values.Select(
        known => $"{known.Source.Id} {known.Source.Incarnation} {known.Process} {known.Position} {known.Earlier}\n")));
}
