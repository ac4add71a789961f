using System.Text;
using Paxos.Actors.Exceptions;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Storage;

/// <summary>
/// Keeps the settings for the entries before <see cref="EntryRules.SettingsAreReplicated"/>, because the log does not name them. An
/// upgraded node stores its own values once, and a new member copies those of a peer. So no replay depends on later changes of them.
/// </summary>
internal sealed class AssumedSettingsFile(string directory, DurableFile files)
{
    public const string Name = "assumed-settings";

    // Another node's file may have other values, with which a replay loses acknowledged writes.
    public const string WayOut =
        "Restore it as it was when the node last ran, or copy it from a member whose settings were not changed with the upgrade.";

    private readonly string path = Path.Combine(directory, Name);

    // The line of the first group also stands for all groups whose state machine has no settings. Only the formation writes this field.
    private volatile SortedDictionary<string, ReplicatedSettings> groups = NoGroups;
    private bool isUnsaved;

    /// <summary>The bytes of the file, for a new member. Empty if there is none.</summary>
    public Value Content { get; private set; }

    private static SortedDictionary<string, ReplicatedSettings> NoGroups => new(StringComparer.Ordinal);

    /// <summary>Returns false if the cluster was founded with replicated settings, so that it has no such entries.</summary>
    public static bool IsNeededBy(Configuration genesis) => !new EntryRules(genesis.FirstRules).SettingsAreReplicated;

    /// <summary>Returns true if the directory has the file, and its checksum does not match.</summary>
    public static bool IsDamaged(string directory) =>
        Path.Combine(directory, Name) is var path && File.Exists(path) && Decode(File.ReadAllBytes(path)) is null;

    /// <exception cref="PaxosConfigurationException">The file is damaged.</exception>
    public void Read()
    {
        if (!File.Exists(path))
            return;
        var bytes = File.ReadAllBytes(path);
        groups = Decode(bytes) ?? throw new PaxosConfigurationException(
            $"The file {path} is damaged: its checksum does not match. It holds the settings with which older log entries are applied. "
            + $"{WayOut} If no such member has it, move it away, and start the node with the settings of "
            + "paxos.log and paxos.zookeeper that the cluster had before its upgrade.");
        Content = new Value(bytes);
    }

    /// <summary>Returns the settings for a group's entries from before log rules 10. Any thread may call it.</summary>
    public ReplicatedSettings For(GroupId group, ReplicatedSettings own) => For(groups, group, own);

    /// <summary>Takes the values of a peer, if the bytes are such a file. Call this only before the node becomes a member.</summary>
    public void Adopt(Value offered)
    {
        if (Decode(offered.Bytes.Span) is { } theirs)
            Set(theirs);
    }

    /// <summary>Assumes the settings of this node for all groups that have none yet.</summary>
    public void Complete(IEnumerable<(GroupId Group, ReplicatedSettings Own)> hosted)
    {
        var next = new SortedDictionary<string, ReplicatedSettings>(groups, StringComparer.Ordinal);
        foreach (var (group, own) in hosted.Where(each => each.Group == GroupId.Default || !each.Own.Machine.Bytes.IsEmpty))
            next.TryAdd(group.ToString(), For(next, group, own));
        if (next.Count > groups.Count)
            Set(next);
    }

    /// <summary>Returns a warning if a peer with this file would compute other results from the older entries, or null.</summary>
    public string? WarningAbout(NodeId peer, Value theirs)
    {
        if (theirs == Content || theirs.Bytes.IsEmpty || Decode(theirs.Bytes.Span) is not { } others)
            return null;
        var differing = groups.Keys.Where(group => others.TryGetValue(group, out var other) && Shared(other) != Shared(groups[group]));
        return differing.FirstOrDefault() is { } first
            ? $"Node {peer} replays the entries of group {first} from before log rules 10 with other settings than this node. One of the "
                + $"two has written its file {Name} after a setting had changed, and may lack acknowledged writes. Stop that node, move "
                + "its file to another directory, copy that of a node whose settings were unchanged at its upgrade, and start it."
            : null;

        // These two limits may differ between nodes, because each batch has those of its leader.
        static ReplicatedSettings Shared(ReplicatedSettings settings) =>
            settings with { Log = settings.Log with { IdempotencyMaxBytes = 1, SessionResultsBytes = 1 } };
    }

    /// <summary>Writes the file if it has changed.</summary>
    /// <exception cref="IOException">The disk has failed. The next call tries again.</exception>
    public void Save()
    {
        if (isUnsaved)
            files.Replace(path, Content.Bytes.ToArray());
        isUnsaved = false;
    }

    private static ReplicatedSettings For(SortedDictionary<string, ReplicatedSettings> groups, GroupId group, ReplicatedSettings own) =>
        groups.GetValueOrDefault(group.ToString())
        ?? own with { Log = groups.GetValueOrDefault(GroupId.Default.ToString())?.Log ?? own.Log };

    private void Set(SortedDictionary<string, ReplicatedSettings> next) => (groups, Content, isUnsaved) = (next, new(Encode(next)), true);

    private static byte[] Encode(SortedDictionary<string, ReplicatedSettings> groups)
    {
        var (text, writer) = (new StringBuilder(), new CanonicalWriter());
        foreach (var (group, settings) in groups)
        {
            writer.Clear();
            settings.Write(writer);
            text.Append(group).Append(' ').Append(Convert.ToHexStringLower(writer.Written)).Append('\n');
        }
        return ChecksummedText.Encode(text.ToString());
    }

    // Returns null if the bytes are damaged.
    private static SortedDictionary<string, ReplicatedSettings>? Decode(ReadOnlySpan<byte> bytes)
    {
        var groups = NoGroups;
        try
        {
            // The last line is the checksum.
            foreach (var line in Encoding.UTF8.GetString(bytes).Split('\n', StringSplitOptions.RemoveEmptyEntries).SkipLast(1))
            {
                if (line.Split(' ') is not [var group, var hex])
                    return null;
                var reader = new CanonicalReader(Convert.FromHexString(hex));
                groups[group] = ReplicatedSettings.Read(ref reader);
            }
        }
        catch (FormatException)
        {
            return null;
        }
        return bytes.SequenceEqual(Encode(groups)) ? groups : null;
    }
}
