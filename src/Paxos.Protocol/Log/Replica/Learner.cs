using System.Collections.Immutable;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Log;

/// <summary>
/// Applies the chosen entries in order. They come from the acceptor of the same node. The learner asks other nodes for missing entries, or
/// for a snapshot.
/// </summary>
/// <param name="keepsLog">True if this node has an acceptor. Otherwise, everything comes from other nodes.</param>
internal class Learner(
    NodeId self, Configuration configuration, ILogConsumer consumer, LogOptions options, bool keepsLog = true) : ILogRole
{
    private Configuration configuration = configuration;
    private ulong configurationSlot;

    // The highest slot that was reported as chosen, and the node that reported last.
    private ulong mark;
    private NodeId leader;

    // The acceptor of this node has all chosen entries up to this slot.
    private ulong logThrough;

    private readonly CatchUpRequest request = new(options.Retry, options.BurstPages);
    private readonly SnapshotSchedule snapshots = new(options);

    // The slot of the newest snapshot on this node's disk, and whether BringLogUp has requested a newer one.
    private ulong durableThrough;
    private Ballot durableAt;
    private bool isSnapshotWanted;

    // The slot that the proposer of this node waits for.
    private ulong? awaited;

    private ulong dueTold = ulong.MaxValue;
    private bool userDeadlineTold;

    /// <summary>The nodes that this node hears.</summary>
    public Connectivity Connectivity { private get; set; } = Connectivity.Nobody;

    public ulong AppliedThrough { get; private set; }

    /// <summary>The size of the entries that this object has applied.</summary>
    public long AppliedBytes { get; private set; }

    /// <summary>The log is not trimmed beyond this slot, see <see cref="CatchUpRetention"/>.</summary>
    public ulong KeepAfter { private get; set; } = ulong.MaxValue;

    /// <summary>
    /// Asked before each entry. If it returns false, the learner tells <see cref="Paused"/>, and the host delivers the same message again
    /// later. Null: the learner never pauses.
    /// </summary>
    public Func<bool>? MayApply { private get; set; }

    /// <summary>The log may be trimmed up to this slot without another snapshot.</summary>
    public ulong TrimmableThrough => Math.Min(Math.Min(durableThrough, logThrough), KeepAfter);

    /// <summary>The slot of the newest snapshot on this node's disk.</summary>
    public ulong DurableThrough => durableThrough;

    protected NodeId Self => self;

    // The time of the last message or timer. Only the size of bursts depends on it.
    protected Now Now { private get; set; }

    // Nothing is missing on this node up to this slot.
    private ulong Through => keepsLog ? Math.Min(logThrough, AppliedThrough) : AppliedThrough;

    public ulong ChosenThrough => Math.Max(mark, AppliedThrough);

    /// <param name="snapshotThrough">The slot of the snapshot that the consumer was restored from, or 0.</param>
    /// <param name="inForce">The configuration in force after that slot, or null for the first one.</param>
    /// <param name="at">The highest ballot of the batches in the snapshot. Null: that of the consumer, which is not ahead of it.</param>
    public void Start(ulong snapshotThrough, InForce? inForce, Effects effects, long bytes = 0, Ballot? at = null)
    {
        Adopt(inForce);
        snapshots.LastBytes = bytes;
        AppliedThrough = snapshotThrough;
        durableThrough = snapshotThrough;
        durableAt = at ?? consumer.Ballot;
        snapshots.BeginAt(snapshotThrough);
        if (!keepsLog)
            return;
        TellProposer(effects);
        AskOwnLog(effects);
    }

    public virtual void On(NodeId from, Message message, Now now, Effects effects)
    {
        Now = now;
        switch (message)
        {
            case Missing m when from == self:
                // Only the acceptor can say that its log has become shorter.
                logThrough = m.IsOfCandidate ? Math.Max(logThrough, m.From - 1) : m.From - 1;
                if (logThrough < AppliedThrough)
                    BringLogUp(effects);
                OnChosen(m.Through, m.At, effects);
                break;
            case LogIsRead m when from == self && m.Through > AppliedThrough:
                AskOwnLog(effects);
                break;
            case Entries m:
                On(from, m, effects);
                break;
            case Kept m when from == self:
                OnPage(m.Last, m.Burst, effects);
                break;
            case Trimmed m:
                OnTrimmed(from, m, effects);
                break;
            case FetchSnapshot m:
                effects.Tell(new SnapshotAsked(from, m.Slot, m.Offset, options.PagesFor(m.MorePages)));
                break;
            case SnapshotChunk m:
                On(from, m, effects);
                break;
            case WhenApplied m when from == self:
                awaited = m.Slot;
                if (AppliedThrough < m.Slot)
                    AskOwnLog(effects);
                TellApplied(effects);
                break;
        }
    }

    /// <summary>A node reports that everything up to a slot is chosen. The learner asks it for missing entries.</summary>
    public void OnChosen(ulong through, NodeId at, Effects effects)
    {
        leader = at;
        mark = Math.Max(mark, through);
        if (mark > Through && request.State == CatchUpState.Idle)
            Ask(at, effects);
    }

    private void On(NodeId from, Entries entries, Effects effects)
    {
        if (from == self)
            logThrough = Math.Max(logThrough, entries.Last);
        // The acceptor of this node may have sent the missing entries while this role was down.
        if (entries.First > AppliedThrough + 1)
        {
            if (from == self)
                AskOwnLog(effects);
            return;
        }
        while (AppliedThrough + 1 - entries.First is var next && next < (ulong)entries.Items.Count)
        {
            if (MayApply?.Invoke() == false)
            {
                effects.Tell(new Paused());
                return;
            }
            Apply(entries.Items[(int)next], effects);
        }
        // The acceptor sends fetched entries together with new ones, so not every message answers a request. The learner waits for Kept.
        // Otherwise, it would fetch the same slots many times.
        if (from != self)
            OnPage(entries.Last, entries.Burst, effects);
        else if (mark <= Through)
            ContinueCatchUp(effects);
    }

    private void OnPage(ulong last, Burst burst, Effects effects)
    {
        if (request.State != CatchUpState.Fetching || (burst == default && last < request.FirstSlot))
        {
            ContinueCatchUp(effects);
            return;
        }
        var isAnswer = burst.IsFirst && last >= request.FirstSlot && Through >= last;
        request.Bursts.OnPage(last, burst, Connectivity.RoundTripMs(request.Source), Now);
        if (isAnswer && mark > burst.End && Through <= burst.End)
        {
            AskEntries(request.Source, burst.End + 1, effects);
            return;
        }
        // Also for a burst that a timeout has given up. Otherwise each of its late pages would cause a request.
        if (Through >= last && burst.End > last)
            request.Await(burst.End);
        ContinueCatchUp(effects);
    }

    private void ContinueCatchUp(Effects effects)
    {
        if (request.State == CatchUpState.Idle || Through < request.FirstSlot)
            return;
        if (mark > Through)
        {
            Ask(request.Source, effects);
        }
        else
        {
            request.OnAnswered();
            effects.StopTimer(Timer.Retry);
        }
    }

    private void Apply(Entry entry, Effects effects)
    {
        AppliedThrough++;
        consumer.Apply(AppliedThrough, entry, effects);
        // An older configuration has no effect. A deposed leader left it behind, or this node was added by a newer one that the log has yet
        // to reach.
        if (entry.Kind == EntryKind.Configuration && Configuration.Decode(entry.Value) is var next && IsNext(next))
        {
            Adopt(new InForce(next, AppliedThrough));
            effects.Tell(new Reconfigured(configuration, configurationSlot));
            effects.SendNow(self, new InForce(configuration, configurationSlot));
        }
        snapshots.OnApplied(entry);
        AppliedBytes += entry.Size;
        TellApplied(effects);
        // One slot does only some of the work that is due. The proposer must be told of the rest.
        if (keepsLog && (consumer.DueMs != dueTold || dueTold <= consumer.TimeMs || consumer.HasUserDeadline != userDeadlineTold))
            TellDue(effects);
        if (snapshots.IsDue(AppliedThrough))
            WantSnapshot(effects);
    }

    /// <summary>Requests a snapshot, if there is an entry that no durable one has. The host calls this early if it lacks memory.</summary>
    public void WantSnapshot(Effects effects)
    {
        if (AppliedThrough <= durableThrough)
            return;
        snapshots.OnRequested(AppliedThrough);
        effects.Tell(new SnapshotWanted(AppliedThrough));
    }

    /// <summary>Gives up entries that the log keeps for nodes that are a little behind. The host calls this if it lacks memory.</summary>
    public void TrimEarly(ulong through, Effects effects)
    {
        Assertion.Holds(through <= TrimmableThrough, Assertion.ChosenStaysChosen, "The log would lose an entry that no snapshot has.");
        effects.SendNow(self, new Trim(through));
    }

    private void TellApplied(Effects effects)
    {
        if (awaited is not { } slot || AppliedThrough < slot)
            return;
        awaited = null;
        TellProposer(effects);
        effects.SendNow(self, new Applied(AppliedThrough, consumer.TimeMs, consumer.Rules, consumer.Ballot)
        {
            Settings = consumer.Settings,
            Version = consumer.Version,
        });
    }

    // The acceptor of this node may have sent these entries while this role was down.
    private void AskOwnLog(Effects effects)
    {
        if (keepsLog)
            effects.SendNow(self, new Fetch(AppliedThrough + 1));
    }

    // Other messages report only changes, and they are lost if one of the two roles restarts.
    private void TellProposer(Effects effects)
    {
        effects.SendNow(self, new InForce(configuration, configurationSlot));
        TellDue(effects);
    }

    private void TellDue(Effects effects)
    {
        (dueTold, userDeadlineTold) = (consumer.DueMs, consumer.HasUserDeadline);
        effects.SendNow(self, new Due(dueTold) { HasUserDeadline = userDeadlineTold });
    }

    /// <summary>
    /// The acceptor may trim the log up to a durable snapshot, except for entries that help nodes that are a little behind.
    /// </summary>
    /// <param name="at">The highest ballot of the batches in the snapshot.</param>
    public void OnSnapshotDurable(ulong slot, long bytes, Effects effects, Ballot at = default)
    {
        var sinceLast = slot - Math.Min(durableThrough, slot);
        if (slot > durableThrough)
            durableAt = at;
        durableThrough = Math.Max(durableThrough, slot);
        snapshots.LastBytes = bytes;
        isSnapshotWanted = false;
        if (!keepsLog)
            return;
        if (logThrough < slot)
            BringLogUp(effects);
        else if (snapshots.Retained(sinceLast) is var retained && slot > retained)
            effects.SendNow(self, new Trim(Math.Min(slot - retained, KeepAfter)));
    }

    /// <summary>The next snapshot is due as usual, even if the last one was large.</summary>
    public void OnSnapshotFailed()
    {
        isSnapshotWanted = false;
        snapshots.OnFailed();
    }

    // A crash can make the acceptor forget that the last entries were chosen, because it writes this only as a hint. If all nodes forget
    // it, nobody knows that these applied entries are chosen. So the learner lets the log begin after a durable snapshot of them.
    private void BringLogUp(Effects effects)
    {
        if (durableThrough > logThrough)
        {
            logThrough = durableThrough;
            effects.SendNow(self, new Trim(durableThrough, durableAt));
            AskOwnLog(effects);
        }
        else if (!isSnapshotWanted)
        {
            isSnapshotWanted = true;
            effects.Tell(new SnapshotWanted(AppliedThrough));
        }
    }

    /// <summary>The consumer was restored from another node's snapshot, which is now durable here.</summary>
    public void OnRestored(ulong slot, InForce? inForce, Effects effects, long bytes = 0)
    {
        snapshots.LastBytes = bytes;
        request.RestartDownload();
        if (slot > AppliedThrough)
            BeginAt(slot, inForce, effects);
        if (mark > Through)
            Ask(request.Source, effects);
        else
            request.End();
    }

    private void BeginAt(ulong slot, InForce? inForce, Effects effects)
    {
        if (Adopt(inForce))
            effects.Tell(new Reconfigured(configuration, configurationSlot));
        TellProposer(effects);
        AppliedThrough = slot;
        durableThrough = slot;
        durableAt = consumer.Ballot;
        snapshots.BeginAt(slot);
        TellApplied(effects);
        if (keepsLog)
        {
            effects.SendNow(self, new Trim(slot, durableAt));
            AskOwnLog(effects);
            logThrough = Math.Max(logThrough, slot);
        }
    }

    /// <summary>The snapshot that arrived is damaged, or could not be written.</summary>
    public void OnRestoreFailed(Effects effects)
    {
        request.RestartDownload();
        effects.StartTimer(Timer.Retry, options.Retry.Base, options.Retry.Base * 1.5);
    }

    private bool IsNext(Configuration next) =>
        next.Epoch > configuration.Epoch || (configurationSlot == 0 && next.Epoch == configuration.Epoch && next.Epoch > Configuration.FirstEpoch);

    private bool Adopt(InForce? inForce)
    {
        if (inForce is null || inForce.Configuration.Epoch < configuration.Epoch)
            return false;
        configuration = inForce.Configuration;
        configurationSlot = inForce.Slot;
        return true;
    }

    public void OnTimer(Timer timer, Now now, Effects effects)
    {
        if (timer != Timer.Retry)
            return;
        Now = now;
        if (mark <= Through)
        {
            request.End();
            return;
        }
        var wasBurst = request.Bursts.Pages > 1;
        request.Bursts.OnTimeout();
        // Only the order of the chunks may have been wrong. Another source would begin the snapshot again.
        if (wasBurst && request.State == CatchUpState.Downloading)
        {
            AskSnapshot(effects);
            return;
        }
        Ask(request.OnTimeout(Sources, self), effects, isRepeated: true);
    }

    private void OnTrimmed(NodeId from, Trimmed trimmed, Effects effects)
    {
        // Only other nodes have the missing entries.
        if (from == self && trimmed.Through > AppliedThrough)
        {
            mark = Math.Max(mark, trimmed.Through);
            logThrough = Math.Max(logThrough, trimmed.Through);
            // Each request to another node also asks the local acceptor again. Its answer must not lead to a new request.
            if (request.State == CatchUpState.Idle)
                Ask(Other(), effects);
        }
        else if (from == request.Source && trimmed.Through > AppliedThrough)
        {
            request.RestartDownload();
            AskSnapshot(effects);
        }
        else if (from == request.Source && trimmed.Through >= request.FirstSlot)
        {
            BringLogUp(effects);
        }
    }

    private void On(NodeId from, SnapshotChunk chunk, Effects effects)
    {
        if (chunk.Slot <= AppliedThrough || !request.TryTake(from, chunk))
            return;
        effects.Tell(new ChunkReceived(chunk.Slot, chunk.Offset, chunk.Total, chunk.Bytes));
        request.Bursts.OnPage(chunk.End, chunk.Burst, Connectivity.RoundTripMs(from), Now);
        if (request.ReceivedBytes >= chunk.Total)
            effects.StopTimer(Timer.Retry);
        else if (chunk.Burst == default)
            AskSnapshot(effects);
        else if (chunk.Burst.IsFirst && chunk.Burst.End < chunk.Total)
            AskSnapshot(effects, chunk.Burst.End);
    }

    private void Ask(NodeId node, Effects effects, bool isRepeated = false)
    {
        Assertion.Holds(mark > Through, Assertion.Progress, "The learner asks for an entry that nobody has reported as chosen.");
        // The local acceptor may have more entries, and its message may be lost.
        if (AppliedThrough < logThrough || isRepeated)
            AskOwnLog(effects);
        AskEntries(node == default || node == self ? Other() : node, Through + 1, effects);
    }

    private void AskEntries(NodeId source, ulong firstSlot, Effects effects)
    {
        request.FetchEntries(source, firstSlot);
        effects.SendNow(source, new Fetch(firstSlot) { MorePages = request.Bursts.Ask(Now) - 1 });
        var timeout = request.Timeout + request.Bursts.Patience + TimeSpan.FromMilliseconds(Connectivity.RoundTripMs(source));
        effects.StartTimer(Timer.Retry, timeout, timeout * 1.5);
    }

    private void AskSnapshot(Effects effects, ulong? offset = null)
    {
        effects.SendNow(request.Source, request.NextChunk(Now, offset));
        effects.StartTimer(Timer.Retry, options.Retry.Max, options.Retry.Max * 1.5);
    }

    // The members in the last applied configuration may all have been replaced. So the learner also asks the node that reported chosen slots,
    // and all nodes that this node hears.
    private ImmutableArray<NodeId> Sources => [.. configuration.Everyone, leader, .. Connectivity.Heard.Keys.Except(configuration.Everyone)];

    private NodeId Other() => request.NextSource(Sources, self);

    public void Write(CanonicalWriter writer)
    {
        writer.Bytes(configuration.Encode().Bytes.Span);
        writer.Number(configurationSlot);
        writer.Number(AppliedThrough);
        writer.Number(mark);
        writer.Node(leader);
        writer.Number(logThrough);
        request.Write(writer);
        snapshots.Write(writer);
        writer.Number(durableThrough);
        writer.Ballot(durableAt);
        writer.Flag(isSnapshotWanted);
        writer.Number(awaited is { } slot ? slot + 1 : 0);
        writer.Number(dueTold);
        writer.Flag(userDeadlineTold);
    }

    public void Read(ref CanonicalReader reader)
    {
        configuration = Configuration.Decode(new Value(reader.Bytes().ToArray()));
        configurationSlot = reader.Number();
        AppliedThrough = reader.Number();
        mark = reader.Number();
        leader = reader.Node();
        logThrough = reader.Number();
        request.Read(ref reader);
        snapshots.Read(ref reader);
        durableThrough = reader.Number();
        durableAt = reader.Ballot();
        isSnapshotWanted = reader.Flag();
        awaited = reader.Number() is > 0 and var slot ? slot - 1 : null;
        dueTold = reader.Number();
        userDeadlineTold = reader.Flag();
    }
}

/// <summary>The learner has not applied all entries of a message, see <see cref="Learner.MayApply"/>.</summary>
internal sealed record Paused : Effect.Told;
