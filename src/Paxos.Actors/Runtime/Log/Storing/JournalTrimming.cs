using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Finds the journal records that a role no longer needs, and deletes them in parts.</summary>
/// <param name="delete">
/// Deletes the records up to a number. The caller then reports the outcome to <see cref="OnDeleted"/> or <see cref="OnFailed"/>.
/// </param>
internal sealed class JournalTrimming(ILogProtocol protocol, Action<long> delete)
{
    // A deletion blocks writes to the journal.
    private const ulong MaxDeleted = 10_000;

    private readonly JournalRecords records = new(protocol);
    private ulong keptFrom;
    private ulong deletedThrough;
    private bool isDeleting;

    public void Add(ulong number, Event @event) => records.Add(number, @event);

    /// <param name="first">The first record in the journal, or 0.</param>
    public void Start(ulong keptFrom, ulong first)
    {
        deletedThrough = first > 0 ? first - 1 : 0;
        Keep(keptFrom);
    }

    /// <summary>If this is not null, it must be written to the journal before records are deleted.</summary>
    public ulong? ToKeepFrom => records.Needed > keptFrom ? records.Needed : null;

    public void Keep(ulong from)
    {
        keptFrom = Math.Max(keptFrom, from);
        Delete();
    }

    public void OnDeleted(ulong through)
    {
        deletedThrough = through;
        isDeleting = false;
        Delete();
    }

    public void OnFailed() => isDeleting = false;

    private void Delete()
    {
        if (isDeleting || deletedThrough + 1 >= keptFrom)
            return;
        isDeleting = true;
        delete((long)Math.Min(keptFrom - 1, deletedThrough + MaxDeleted));
    }
}
