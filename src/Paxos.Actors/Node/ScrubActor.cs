using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Paxos.Actors.Log;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Remoting;

namespace Paxos.Actors.Node;

/// <summary>
/// Reads the snapshots, the segments and the small files of a running node, and has damaged ones written again. Only a start needs most of
/// these bytes, and by then the node's memory is gone. The learner of the decisions scrubs its store itself.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "PostStop disposes of it.")]
internal sealed class ScrubActor(NodeContext node, DataDirectory directory) : UntypedActor, IWithTimers
{
    // Opening a file costs about as much as reading this many bytes.
    private const long BytesOfOpen = 4096;

    // The journal does not report the end of an evacuation, so this actor resends Evacuate until the damaged segments are gone.
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    // Only a whole pass ends the notice of a failed one.
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMinutes(1);

    private readonly ILoggingAdapter log = Context.GetLogger();

    // The damaged segments that still exist, by their paths.
    private readonly SortedDictionary<string, long> evacuating = new(StringComparer.Ordinal);

    // The roles that were asked for new records in this pass.
    private readonly HashSet<string> renewed = [];
    private PacedScrub? scrub;

    public ITimerScheduler Timers { get; set; } = null!;

    private DamageBoard Damage => node.Board.Reported.Damage;

    private IActorRef? Journal =>
        node.Journal.OfLogs is var (plugin, _) ? Persistence.Instance.Apply(Context.System).JournalFor(plugin) : null;

    public static Props Props(NodeContext node, DataDirectory directory) =>
        LocalProps.Create(() => new ScrubActor(node, directory)).WithDispatcher("paxos.journal-dispatcher");

    protected override void PreStart() => StepAfter(PacedScrub.FirstDelay);

    protected override void PostStop() => scrub?.Dispose();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case var _ when node.Board.State is NodeState.Refused or NodeState.Failed:
                Context.Stop(Self);
                break;
            case Step when node.Board.State != NodeState.Running:
                StepAfter(PacedScrub.FirstDelay);
                break;
            case Step when scrub is null:
                (Journal ?? Self).Tell(Journal is null ? new SegmentsListed([]) : new ListSegments());
                // In case the journal does not answer.
                StepAfter(node.Settings.Scrub.Pause);
                break;
            case SegmentsListed listed when scrub is null:
                renewed.Clear();
                scrub = new PacedScrub(Pass(listed.Ends), node.Settings.Scrub, Damage.ScrubbedBytes);
                Continue();
                break;
            case Step:
                Continue();
                break;
            case RecordsNeeded needed:
                foreach (var id in needed.PersistenceIds.Where(renewed.Add).Select(Roles.PersistenceId.Parse).OfType<PersistenceId>())
                    Context.Parent.Tell(new RenewRecords(id));
                break;
            case Retry:
                EvacuateSegments();
                break;
        }
    }

    private void StepAfter(TimeSpan delay) => Timers.StartSingleTimer(nameof(Step), new Step(), delay);

    private void Continue()
    {
        var delay = node.Settings.Scrub.Pause;
        try
        {
            delay = scrub!.Step();
            if (!scrub.HasEnded)
                return;
            node.Board.Reported.Notices.Clear(NoticeTopic.Upkeep, nameof(ScrubActor), log);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // If a file is gone, the node says so in a moment.
            if (e is not (FileNotFoundException or DirectoryNotFoundException))
            {
                var text = $"The scrub cannot read the data directory, and tries again later. Check its permissions. {e.Message}";
                node.Board.Reported.Notices.Raise(NoticeTopic.Upkeep, new Notice(nameof(ScrubActor), text), log);
                delay = delay < PauseAfterFailure ? delay : PauseAfterFailure;
            }
        }
        finally
        {
            StepAfter(delay);
        }
        scrub!.Dispose();
        scrub = null;
    }

    private IEnumerable<long> Pass(IReadOnlyList<DurableEnd> segments)
    {
        CheckSmallFiles();
        using var files = new SegmentFiles(directory.SegmentDirectory);
        foreach (var end in segments)
        {
            var path = files.PathOf(end.Segment.Number);
            foreach (var bytes in Read(SegmentScrub.Read(path, end), mistake => OnDamagedSegment(path, end.Segment.Number, mistake)))
                yield return bytes;
        }
        // The snapshots of a group that the node does not host are kept as they are.
        var hosted = node.Board.Logs.All.Select(group => group.Group).ToHashSet();
        var snapshots = SnapshotFiles.Find(directory.SnapshotDirectory).Where(file => hosted.Contains(file.Group));
        foreach (var (group, slot, path) in snapshots.OrderBy(file => file.Path, StringComparer.Ordinal).ToList())
        {
            var parts = SnapshotFiles.Scrub(path, node.Settings.Cluster, group, slot);
            foreach (var bytes in Read(parts, mistake => Context.Parent.Tell(new SnapshotDamaged(group, slot, path, mistake))))
                yield return bytes;
        }
    }

    private void CheckSmallFiles()
    {
        foreach (var (path, isIntact) in directory.CheckSmallFiles())
        {
            if (!isIntact)
                Damage.Report(path, $"The file {path} is damaged, so the node would not start again. {DataDirectory.WayOutFor(path)}", log);
            if (isIntact || directory.TryRepair(path))
                Damage.OnRepaired(path, log);
        }
    }

    private void OnDamagedSegment(string path, long number, string mistake)
    {
        Damage.Report(
            path,
            $"The file {path} is damaged: {mistake}. The node tries to write its records again. If this lasts, the node will not start "
            + "again. Then replace it while the other nodes are healthy.",
            log);
        evacuating[path] = number;
        EvacuateSegments();
    }

    private void EvacuateSegments()
    {
        foreach (var path in evacuating.Keys.Where(HeldFiles.IsGone).ToList())
        {
            evacuating.Remove(path);
            Damage.OnRepaired(path, log);
        }
        if (evacuating.Count == 0)
            return;
        Journal!.Tell(new Evacuate(evacuating.Values.Min()));
        Timers.StartSingleTimer(nameof(Retry), new Retry(), RetryDelay);
    }

    // Ends at the first damage. A file that was deleted meanwhile is none.
    private static IEnumerable<long> Read(IEnumerable<long> file, Action<string> onDamage)
    {
        yield return BytesOfOpen;
        using var parts = file.GetEnumerator();
        for (var hasBegun = false; TryNext(hasBegun); hasBegun = true)
            yield return parts.Current;

        bool TryNext(bool hasBegun)
        {
            try
            {
                return parts.MoveNext();
            }
            // Other failures of an open, such as too many open files, say nothing about the file.
            catch (Exception e) when (e is DamagedRecordException or InvalidDataException || (e is IOException && hasBegun))
            {
                onDamage(e.Message.TrimEnd('.'));
                return false;
            }
            catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                return false;
            }
        }
    }

    private sealed record Step : INoSerializationVerificationNeeded;

    private sealed record Retry : INoSerializationVerificationNeeded;
}
