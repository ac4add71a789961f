using Akka.Actor;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Bounds the acceptor's memory. It sweeps out idle instances, and does so early if there are too many.</summary>
internal sealed class InstanceSweeps(NodeContext node, OpenInstances instances, ITimerScheduler timers)
{
    // An instance is idle after this many regular sweeps.
    private const int IdleSweeps = 4;

    private static readonly Due Regular = new(IsEarly: false), Early = new(IsEarly: true);

    private bool isCrowded;

    public void Start() => timers.StartPeriodicTimer(Regular, Regular, node.Settings.IdleAfter / IdleSweeps);

    public void On(Due due, Effects effects)
    {
        isCrowded &= !due.IsEarly;
        instances.Sweep(due.IsEarly ? 1 : IdleSweeps, effects);
    }

    /// <summary>Publishes the size of the instances, and schedules an early sweep if they exceed a limit.</summary>
    public void CheckMemory()
    {
        node.Board.Decisions.PublishOpenBytes(instances.Bytes);
        if (isCrowded || (instances.Count <= node.Settings.MaxLoaded && instances.Bytes <= node.Settings.Buffers.DecisionsLoaded))
            return;
        isCrowded = true;
        timers.StartSingleTimer(Early, Early, node.Settings.Retry.Max);
    }

    public sealed record Due(bool IsEarly) : INoSerializationVerificationNeeded;
}
