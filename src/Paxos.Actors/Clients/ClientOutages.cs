using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Transport;
using Paxos.Remoting;

namespace Paxos.Actors.Clients;

/// <summary>Reports the times in which no member answers a client.</summary>
internal sealed class ClientOutages(ActorSystem system, ClientSettings settings, KnownMembers members, ILoggingAdapter log)
{
    private const string Key = "no member";

    private readonly LogThrottle warnings = new(LogThrottle.TenMinutes, log, () => system.Scheduler.MonotonicClock);
    private TimeSpan servedAt = system.Scheduler.MonotonicClock;
    private TimeSpan? quarantinedAt;
    private Task? exit;

    /// <inheritdoc cref="KnownMembers.QuarantineProblem"/>
    public string? Quarantines { get; private set; }

    private TimeSpan Now => system.Scheduler.MonotonicClock;

    // True if the client has had no member for longer than a failover takes.
    private bool IsLasting => Now - servedAt > settings.SilentAfter;

    /// <param name="isUndecided">True: members answer, but the client has not chosen a cluster.</param>
    public void OnTick(SelectedMember? home, bool isUndecided)
    {
        Quarantines = home is null ? members.QuarantineProblem : null;
        quarantinedAt = Quarantines is null ? null : quarantinedAt ?? Now;
        if (settings.Quarantine.Exits && Now - quarantinedAt >= QuarantineExit.Patience)
            exit ??= QuarantineExit.RunAsync(system, Task.FromResult(Quarantines!));
        if (home is not null)
        {
            servedAt = Now;
            var address = home.Address.Host is null ? members.PlaceOf(home.Address) : home.Address;
            if (warnings.End(Key))
                log.Info("The member at {0} answers, and gets the calls.", address);
        }
        else if (IsLasting && !isUndecided)
        {
            var known = string.Join(", ", members.All);
            warnings.Warn($"No member of the cluster answers. The contacts are {(known is "" ? "unknown" : known)}.", Key);
            if (members.DiscoveryProblem is { } problem)
                warnings.Warn(problem, problem);
        }
    }
}
