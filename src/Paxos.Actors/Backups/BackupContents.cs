using System.Globalization;
using System.Text;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Backups;

/// <summary>What a backup contains, as the text in its last entry.</summary>
/// <param name="Protocol">The protocol of the registers' logs.</param>
/// <param name="RegisterGroups">The number of groups over which the registers are spread.</param>
/// <param name="Groups">All groups, including those of the registers.</param>
internal sealed record BackupContents(string Cluster, string Protocol, KeyLayout RegisterGroups, IReadOnlyList<string> Groups, int Decisions)
{
    /// <summary>The name of the entry. A backup that was cut off does not have it.</summary>
    public const string Entry = "contents.txt";

    public const string DecisionsEntry = "decisions";

    /// <summary>Has the retired ranges, if <see cref="HasRanges"/>.</summary>
    public const string RetiredEntry = "retired";

    /// <summary>Names the groups that the backup lacks, if there are any. It is an entry of its own, which earlier versions ignore.</summary>
    public const string OmittedEntry = "omitted.txt";

    /// <summary>Has the <see cref="Lineage.Id"/>, if the cluster has one. Earlier versions ignore this entry too.</summary>
    public const string LineageEntry = "lineage.txt";

    /// <summary>Contains the recorded shapes of the state machines, if there are any. Earlier versions ignore this entry too.</summary>
    public const string ShapesEntry = "shapes";

    /// <summary>Marks a backup that a node wrote without a quorum. Earlier versions ignore this entry too.</summary>
    public const string IncompleteEntry = "possibly-incomplete.txt";

    public const string IncompleteWarning =
        "the backup is possibly incomplete. Its node had lost its files and had no quorum, so it may lack acknowledged writes.";

    public static string EntryOf(string group) => $"groups/{group}";

    private const string FirstLine = "paxos backup, format 1";
    private const string FirstLineWithRanges = "paxos backup, format 2";

    /// <summary>True: the backup has format 2. Earlier versions refuse it, because they would reopen the retired names.</summary>
    public bool HasRanges { get; init; }

    public byte[] Encode()
    {
        var text = new StringBuilder();
        text.Append(HasRanges ? FirstLineWithRanges : FirstLine).Append('\n');
        text.Append("cluster ").Append(Cluster).Append('\n');
        text.Append("protocol ").Append(Protocol).Append('\n');
        text.Append(CultureInfo.InvariantCulture, $"register-groups {RegisterGroups}\n");
        text.Append(CultureInfo.InvariantCulture, $"decisions {Decisions}\n");
        foreach (var group in Groups)
            text.Append("group ").Append(group).Append('\n');
        return ChecksummedText.Encode(text.ToString());
    }

    /// <exception cref="InvalidDataException">The text is damaged, or its format is unknown.</exception>
    public static BackupContents Decode(ReadOnlySpan<byte> bytes)
    {
        var lines = Encoding.UTF8.GetString(bytes).Split('\n');
        if (lines[0] is not (FirstLine or FirstLineWithRanges) && lines[0].StartsWith(FirstLine[..^1], StringComparison.Ordinal))
        {
            var format = lines[0][..Math.Min(lines[0].Length, 2 * FirstLine.Length)];
            throw new InvalidDataException($"it has a newer format ({format}). Use the version of paxos that made it, or a newer one");
        }
        if (lines.Length < 7
            || !NodeId.IsValid(Word(lines[1]))
            || KeyLayout.Parse(Word(lines[3])) is not { } registerGroups
            || !int.TryParse(Word(lines[4]), NumberStyles.None, CultureInfo.InvariantCulture, out var decisions))
        {
            throw Damaged();
        }
        // The last two are the checksum and the empty text after it.
        var contents = new BackupContents(Word(lines[1]), Word(lines[2]), registerGroups, [.. lines[5..^2].Select(Word)], decisions)
        {
            HasRanges = lines[0] == FirstLineWithRanges,
        };
        return bytes.SequenceEqual(contents.Encode()) ? contents : throw Damaged();
    }

    public static byte[] EncodeOmitted(IEnumerable<string> groups) => ChecksummedText.Encode(string.Concat(groups.Select(group => $"{group}\n")));

    /// <exception cref="InvalidDataException">The text is damaged.</exception>
    public static IReadOnlyList<string> DecodeOmitted(ReadOnlySpan<byte> bytes)
    {
        // The last two are the checksum and the empty text after it.
        List<string> groups = [.. Encoding.UTF8.GetString(bytes).Split('\n').SkipLast(2)];
        return groups.TrueForAll(NodeId.IsValid) && bytes.SequenceEqual(EncodeOmitted(groups)) ? groups : throw new InvalidDataException($"{OmittedEntry} is damaged");
    }

    public static byte[] EncodeLineage(ulong id) => ChecksummedText.Encode(string.Create(CultureInfo.InvariantCulture, $"{id}\n"));

    /// <exception cref="InvalidDataException">The text is damaged.</exception>
    public static ulong DecodeLineage(ReadOnlySpan<byte> bytes) =>
        ulong.TryParse(Encoding.UTF8.GetString(bytes).Split('\n')[0], CultureInfo.InvariantCulture, out var id)
        && bytes.SequenceEqual(EncodeLineage(id))
            ? id
            : throw new InvalidDataException($"{LineageEntry} is damaged");

    private static InvalidDataException Damaged() => new($"{Entry} is damaged");

    private static string Word(string line) => line[(line.LastIndexOf(' ') + 1)..];
}
