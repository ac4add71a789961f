using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.StateMachines;

/// <summary>Lets the members agree, over their heartbeats, on the additions that a release has made to the commands of a machine.</summary>
/// <remarks>
/// Invariant: an addition enters the log only after each member has it in its file, and so refuses a release without it. An offer is not
/// enough, because its node may be rolled back a moment later. Nothing is recorded until a command needs it, so that a rollback works.
/// <para>Each member announces a hash of its command types.</para>
/// </remarks>
internal sealed class ShapeAgreement(string machine, RecordedShapes shapes)
{
    private volatile bool isWanted;
    private bool hasAgreed;
    private (ShapeRecord? Recorded, ShapeStage Stage) last;

    private ulong Hash => shapes.Of(machine)!.Value.Release.Hash;

    private ShapeStage Stage
    {
        get
        {
            var (own, recorded) = shapes.Of(machine)!.Value;
            if (!ReferenceEquals(last.Recorded, recorded))
            {
                last = (recorded, !recorded.Binds(own) ? ShapeStage.Offered
                    : recorded.Agreed is null ? ShapeStage.Recorded : ShapeStage.Promised);
            }
            return hasAgreed ? ShapeStage.Agreed : last.Stage;
        }
    }

    /// <inheritdoc cref="IShapeGate.Want"/>
    public void Want() => isWanted = true;

    /// <inheritdoc cref="IShapeGate.Obstacles"/>
    public IEnumerable<string> Obstacles(LogGroup log, NodeId self, Connectivity view) =>
        from other in Others(log, self, view)
        where other.Shape?.Hash != Hash || other.Shape?.Stage == ShapeStage.Offered
        orderby other.Shape?.Hash == Hash
        select other.Shape is not { } shape ? $"node {other.Node} is not heard"
            : shape.Hash == 0 ? $"node {other.Node} is not ready"
            : shape.Hash != Hash ? $"node {other.Node} runs a release with other commands"
            : $"node {other.Node} has not recorded it yet";

    /// <inheritdoc cref="IShapeGate.OnRound"/>
    public AnnouncedShape OnRound(LogGroup log, NodeId self, Connectivity view)
    {
        var wants = Interlocked.Exchange(ref isWanted, false);
        // A replica that is not ready may not know all members, and its remedy may be a rollback.
        var own = new AnnouncedShape(log.Board.WhyNotReady(self) is null ? Hash : 0, Stage);
        if (own.Hash == 0 || !own.IsOpen)
            return own;
        var others = Others(log, self, view).Select(other => other.Shape?.Hash == own.Hash ? other.Shape?.Stage : null).ToList();
        var isAgreed = others.Contains(ShapeStage.Agreed);
        if (own.Stage == ShapeStage.Offered && (isAgreed || others.Contains(ShapeStage.Promised) || (wants && !others.Contains(null))))
            shapes.Promise(machine);
        if (Stage == ShapeStage.Promised && (isAgreed || others.All(stage => stage is not (null or ShapeStage.Offered))))
        {
            shapes.Agree(machine);
            hasAgreed = true;
        }
        return own with { Stage = Stage };
    }

    // A member that is not heard has no shape. A member that does not host the machine is left out.
    private static IEnumerable<(NodeId Node, AnnouncedShape? Shape)> Others(LogGroup log, NodeId self, Connectivity view)
    {
        foreach (var node in log.State.InForce?.Configuration.Everyone.Where(node => node != self) ?? [])
        {
            if (!view.Heard.TryGetValue(node, out var pong))
                yield return (node, null);
            foreach (var hosted in pong?.Versions.Where(each => each.Group == log.Group) ?? [])
                yield return (node, hosted.Shape);
        }
    }
}
