using Akka.Actor;
using Paxos.Actors.Roles;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Lets a group stand for leader only during its turn, which ends with the election or after a time limit.</summary>
internal sealed class ElectionPermit(ElectionPermits permits, IActorRef self, ITimerScheduler timers, TimeSpan length, bool isPreferred)
{
    private bool isAwaited;
    private bool isTaken;
    private bool hasWaited;

    /// <summary>If this returns false, the actor gets a <see cref="PermitGranted"/> later.</summary>
    public bool TakeOrWait()
    {
        var isFirst = !hasWaited;
        hasWaited = true;
        if (permits.TakeOrWait(self, isPreferred && isFirst))
            Begin();
        else
            (isAwaited, isTaken) = (true, false);
        return isTaken;
    }

    public bool TryTake()
    {
        if (!permits.TryTake(self))
            return false;
        Begin();
        return true;
    }

    public bool OnMayStand()
    {
        if (!isAwaited || !permits.Has(self))
            return false;
        Begin();
        return true;
    }

    public void StopWaiting()
    {
        if (isAwaited)
            End();
    }

    public void OnStep(ILeadingRole role)
    {
        if (isTaken && !role.IsStanding)
            End();
    }

    public void End()
    {
        (isAwaited, isTaken) = (false, false);
        timers.Cancel(TurnOver.Instance);
        permits.End(self);
    }

    private void Begin()
    {
        (isAwaited, isTaken) = (false, true);
        timers.StartSingleTimer(TurnOver.Instance, TurnOver.Instance, length);
    }

    public sealed record TurnOver : INoSerializationVerificationNeeded
    {
        public static readonly TurnOver Instance = new();
    }
}
