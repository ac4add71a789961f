using System.Collections.Immutable;

namespace Paxos.Protocol.Membership;

/// <summary>What a heartbeat says about its sender's place.</summary>
/// <param name="Hears">The nodes that the sender hears, each with the address that the node gives itself.</param>
internal sealed record Sighting(Member Member, Hello Hello, string Address, IReadOnlyDictionary<NodeId, string> Hears);

/// <summary>Keeps a process with a copy of a member's data from displacing that member. Both have the same incarnation.</summary>
/// <remarks>
/// Invariant: while this node or one of its peers hears a member, no process at another address is taken for it. A copy of a silent member
/// looks like a node that has moved. A new process at the same address is a restart, which the transport checks.
/// </remarks>
/// <param name="silentAfterBeats">In this node's rounds of heartbeats, so that its own pause is no silence of others.</param>
internal sealed class Incumbents(Member self, string ownAddress, int silentAfterBeats)
{
    private const int MaxRivals = 64;

    // A copy tries each address that it knows for a few beats, so it reaches this node only now and then.
    private const int NoticeBeats = 30;

    private readonly SortedDictionary<NodeId, (Sighting Last, long Beat)> incumbents = [];

    // The oldest first.
    private readonly List<Rival> rivals = [];
    private long beat;

    /// <summary>The processes that were refused or displaced. A process that was displaced may only have been paused.</summary>
    public ImmutableHashSet<ulong> Rivals { get; private set; } = [];

    /// <summary>One sentence for each rival that has kept trying for longer than a move needs.</summary>
    public IEnumerable<string> Notices => rivals
        .Where(rival => rival.Why is not null && rival.LastBeat - rival.FirstBeat > silentAfterBeats)
        .Where(rival => beat - rival.LastBeat <= NoticeBeats)
        .Select(rival => rival.Why!)
        .Distinct();

    private IEnumerable<Sighting> Heard => incumbents.Values.Where(each => IsRecent(each.Beat)).Select(each => each.Last);

    public void OnBeat() => beat++;

    /// <summary>Returns false if the heartbeat must be ignored, and must get no answer.</summary>
    /// <param name="isMember">True if the sender has the incarnation of a member, or of a former one that is still needed.</param>
    /// <param name="storedAddress">The address that the sender's id had last, as far as this node knows.</param>
    public bool Admits(Sighting sender, bool isMember, string? storedAddress)
    {
        var known = incumbents.TryGetValue(sender.Member.Id, out var held) && held.Last.Member == sender.Member ? held.Last : null;
        var isInPlace = isMember && (known is null ? sender.Address == storedAddress : sender.Address == known.Address);
        // A node that is too old to name its process is ignored later. It must not count as a copy.
        if (!isInPlace && sender.Hello.Process != 0 && (isMember || sender.Member == self || sender.Hello.Genesis is not null))
        {
            var original = OriginalOf(sender);
            // A node that has just started has not heard the member at its stored address yet.
            if (original is not null || (isMember && storedAddress is not null && sender.Address != storedAddress && IsRecent(0)))
            {
                Refuse(sender.Hello.Process, original is null ? null : Describe(sender, original.Value));
                return false;
            }
        }
        if (known is not null && known.Address != sender.Address)
            Refuse(known.Hello.Process, why: null);
        if (Rivals.Contains(sender.Hello.Process))
            Change(() => rivals.RemoveAll(rival => rival.Process == sender.Hello.Process));
        if (isMember)
            incumbents[sender.Member.Id] = (sender, beat);
        return true;
    }

    // Returns a running member of which the sender is a copy, or of which the sender hears a copy.
    private (NodeId Id, string Address)? OriginalOf(Sighting sender)
    {
        var claims = sender.Hears
            .Select(heard => (Member: sender.Hello.Newest?.Find(heard.Key), Address: heard.Value))
            .Prepend((sender.Member, sender.Address));
        foreach (var (member, claimed) in claims)
        {
            if (member is { } named && AddressOf(named) is { } address && address != claimed)
                return (named.Id, address);
        }
        return null;
    }

    // Returns null unless this node or one of its peers hears the member.
    private string? AddressOf(Member member) => member == self
        ? ownAddress
        : Heard.FirstOrDefault(peer => peer.Member == member)?.Address
            ?? Heard.Where(peer => peer.Hello.Newest?.Names(member) == true)
                .Select(peer => peer.Hears.GetValueOrDefault(member.Id))
                .FirstOrDefault(address => address is not null);

    private void Refuse(ulong process, string? why)
    {
        var index = rivals.FindIndex(rival => rival.Process == process);
        if (index >= 0)
            rivals[index] = rivals[index] with { Why = why, LastBeat = beat };
        else if (process != 0)
            Change(() => rivals.Add(new Rival(process, why, beat, beat)));
    }

    private void Change(Action change)
    {
        change();
        rivals.RemoveRange(0, Math.Max(0, rivals.Count - MaxRivals));
        Rivals = [.. rivals.Select(rival => rival.Process)];
    }

    private bool IsRecent(long then) => beat - then <= silentAfterBeats;

    private static string Describe(Sighting sender, (NodeId Id, string Address) original) =>
        $"The process at {sender.Address} is ignored, because it "
        + $"{(sender.Member.Id == original.Id ? "has a copy of the data" : "belongs to a copy")} "
        + $"of node {original.Id}, which runs at {original.Address}. Stop that process. "
        + "If the real node falls silent, the copy takes its place.";

    /// <param name="Why">Null: the process may be a node that has moved, or has ended.</param>
    private sealed record Rival(ulong Process, string? Why, long FirstBeat, long LastBeat);
}
