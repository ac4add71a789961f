using System.Collections.Immutable;
using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Protocol;

namespace Paxos.Actors.State;

/// <summary>Knows whether this node can write its journal and its store of decisions. Any thread may use it.</summary>
/// <remarks>
/// <para>
/// Invariant: a writer that has failed counts until its own write succeeds, or until the node no longer needs that write. No check and no
/// warning changes that, because checks can fail on all nodes while writes work. A writer with nothing to write makes a test write.
/// </para>
/// <para>A stale value delays readiness or a handover, or lets one pass. No protocol depends on it for its safety.</para>
/// </remarks>
internal sealed class StorageHealth(Notices notices)
{
    /// <summary>The writer of the store. Each writer of the journal has its persistence id as its name.</summary>
    public const string Store = "store";

    /// <summary>The writer of the test for free space on the store's disk.</summary>
    public const string StoreDisk = "store-disk";

    // Stands for all writers of the journal. It sorts first, because it is the cause of their failures.
    private const string AllWriters = "";

    private readonly Lock gate = new();
    private volatile ImmutableSortedDictionary<string, Failure> failures =
        ImmutableSortedDictionary.Create<string, Failure>(StringComparer.Ordinal);

    /// <summary>Why this node cannot vote, with the remedy. Null: no write is known to fail.</summary>
    public string? Trouble => failures is { IsEmpty: false } all ? all.Values.First().Reason : null;

    public bool IsStoreFailing => failures.ContainsKey(Store);

    /// <summary>Returns true if a writer of this group's log has failed.</summary>
    public bool IsLogFailing(GroupId group) => !failures.IsEmpty && HasWriterOf(group);

    public string? TroubleOf(string writer) => failures.GetValueOrDefault(writer)?.Reason;

    /// <summary>Returns the number of the writer's writes that have failed in a row.</summary>
    public int FailedWritesOf(string writer) => failures.GetValueOrDefault(writer)?.Writes ?? 0;

    /// <param name="group">The group whose log the writer belongs to, if any.</param>
    public void OnWriteFailed(string writer, string reason, ILoggingAdapter log, GroupId? group = null) =>
        Change(writer, earlier => new Failure(reason, (earlier?.Writes ?? 0) + 1, group), log);

    /// <summary>The node knows that each write of the journal would fail, so it does not wait for one.</summary>
    /// <param name="reason">Null: writes are allowed.</param>
    public void OnWritesForbidden(string? reason, ILoggingAdapter log)
    {
        if (reason != TroubleOf(AllWriters))
            Change(AllWriters, _ => reason is null ? null : new Failure(reason, Writes: 0), log);
    }

    public void OnWritten(string writer, ILoggingAdapter log)
    {
        if (!failures.IsEmpty)
            Forget(writer, log);
    }

    /// <summary>The writer's failure no longer keeps the node from voting, or another writer has taken it over.</summary>
    public void Forget(string writer, ILoggingAdapter log) => Change(writer, _ => null, log);

    /// <summary>A role that cannot read its records cannot write either.</summary>
    public void OnRecoveryFailed(string writer, string reason, ILoggingAdapter log) =>
        Change(writer, earlier => earlier is { Writes: > 0 } ? earlier : new Failure(reason, Writes: 0), log);

    /// <summary>This ends a failed recovery, but not a failed write.</summary>
    public void OnRecovered(string writer, ILoggingAdapter log)
    {
        if (!failures.IsEmpty)
            Change(writer, earlier => earlier is { Writes: > 0 } ? earlier : null, log);
    }

    private bool HasWriterOf(GroupId group) => failures.Values.Any(failure => failure.Group == group);

    private void Change(string writer, Func<Failure?, Failure?> change, ILoggingAdapter log)
    {
        lock (gate)
        {
            var next = change(failures.GetValueOrDefault(writer));
            failures = next is null ? failures.Remove(writer) : failures.SetItem(writer, next);
            notices.Replace(NoticeTopic.Storage, CurrentNotices(), log);
        }
    }

    // One notice for all writers of the journal, and one for those of the store, because the two may be on different disks.
    private List<Notice> CurrentNotices()
    {
        List<Notice> all =
        [
            .. failures
                .Select(each => new Notice(each.Key is Store or StoreDisk ? Store : "journal", each.Value.Reason))
                .DistinctBy(notice => notice.Key),
        ];
        // Only the last notice that ends may announce the recovery.
        return all is [var only] ? [only with { WhenCleared = "The storage of this node no longer keeps it from voting." }] : all;
    }

    /// <param name="Writes">The number of failed writes in a row. It is 0 if only the recovery has failed.</param>
    private sealed record Failure(string Reason, int Writes, GroupId? Group = null);
}
