using System.Globalization;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Names the replicated settings that differ between two sets, for the log file and the status.</summary>
internal static class SettingChanges
{
    // The two limits in bytes are missing, because each batch has those of its leader.
    private static readonly (string Name, Func<LogSettings, string> ValueIn)[] All =
    [
        ("session-timeout", settings => Text(settings.SessionTimeout)),
        ("session-max-in-flight", settings => Text(settings.SessionMaxInFlight)),
        ("idempotency-keep", settings => Text(settings.IdempotencyKeep)),
        ("idempotency-max", settings => Text(settings.IdempotencyMax)),
        ("digest-interval", settings => Text(settings.DigestInterval)),
    ];

    /// <summary>Returns a text such as "paxos.log.session-timeout = 10s instead of 60s", or null if nothing differs.</summary>
    /// <param name="log">All groups have the same settings of <c>paxos.log</c>, so only the first one names them.</param>
    public static string? Of(ReplicatedSettings next, ReplicatedSettings before, LogContext log)
    {
        var changes = All
            .Where(setting => log.IsOfMembership && setting.ValueIn(next.Log) != setting.ValueIn(before.Log))
            .Select(setting => $"paxos.log.{setting.Name} = {setting.ValueIn(next.Log)} instead of {setting.ValueIn(before.Log)}")
            .ToList();
        if (next.Machine != before.Machine)
            changes.Add($"other settings of the state machine '{log.Group.Group}'");
        return changes.Count == 0 ? null : string.Join(", and ", changes);
    }

    private static string Text(TimeSpan duration) => string.Create(CultureInfo.InvariantCulture, $"{duration.TotalSeconds}s");

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
