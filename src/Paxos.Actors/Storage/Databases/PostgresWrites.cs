using System.Data.Common;
using System.Text.RegularExpressions;
using LinqToDB.Interceptors;

namespace Paxos.Actors.Storage;

/// <summary>Gives each write transaction the settings that its connection to PostgreSQL could not get as startup options.</summary>
/// <remarks>They end with the transaction, so nothing stays in a session that a pooler shares. They need no round trip.</remarks>
internal sealed class PostgresWrites : CommandInterceptor
{
    public const string IdleSetting = "idle_in_transaction_session_timeout";

    /// <summary>A stalled write would block the next write of its role forever.</summary>
    public const int MaxStallMs = 15_000;

    public const string CommitSetting = "synchronous_commit";

    // Any other value than off stays, because it says how to wait for replicas. So does a shorter timeout.
    private static readonly string SetLocally = $"""
        SELECT set_config('{CommitSetting}', CASE sync WHEN 'off' THEN 'on' ELSE sync END, true),
          set_config('{CanceledCommits.LevelSetting}', 'warning', true),
          set_config('{IdleSetting}',
            CASE WHEN idle::interval BETWEEN '1 ms' AND '{MaxStallMs} ms' THEN idle ELSE '{MaxStallMs}' END, true)
        FROM current_setting('{CommitSetting}') AS sync, current_setting('{IdleSetting}') AS idle
        """;

    public static PostgresWrites Interceptor { get; } = new();

    public override DbCommand CommandInitialized(CommandEventData eventData, DbCommand command)
    {
        // The settings come last, so that the first result is still that of the write. They matter only after it.
        if (Regex.IsMatch(command.CommandText, @"^\s*(INSERT|UPDATE|DELETE|MERGE)\b", RegexOptions.Multiline))
            command.CommandText = $"{command.CommandText.AsSpan().TrimEnd().TrimEnd(';')};\n{SetLocally}";
        return command;
    }
}
