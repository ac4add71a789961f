using Paxos.Actors.Settings;
namespace Paxos.Actors.Roles;

/// <summary>The delay before a failed role restarts. It doubles with each failure, up to the maximum.</summary>
internal sealed class RestartDelay(PaxosSettings settings)
{
    private TimeSpan lastFailure = TimeSpan.MinValue / 2;
    private TimeSpan delay;

    public TimeSpan Next(TimeSpan now)
    {
        var longer = now - lastFailure < settings.BackoffMax * 2 ? delay * 2 : settings.BackoffMin;
        delay = longer < settings.BackoffMin ? settings.BackoffMin : longer > settings.BackoffMax ? settings.BackoffMax : longer;
        lastFailure = now;
        return delay;
    }
}
