using System.Text.Json.Serialization;

namespace Paxos.Cli.Client;

internal sealed record DecideReport(string Name, string Value, bool Mine, string Endpoint);

internal sealed record WaitReport(string Name, string Value, string Endpoint);

internal sealed record TokenReport(string Name, string Token);

internal sealed record CountReport(long Count);

/// <param name="Keys">Only the first ones.</param>
internal sealed record DeletePreviewReport(long Count, IReadOnlyList<string> Keys);

/// <param name="Problem">Why the node does not serve, or null.</param>
internal sealed record HealthReport(string Endpoint, bool Serves, string? Problem);

/// <param name="Value">In base64.</param>
internal sealed record RegisterReport(string Key, ulong Version, byte[] Value, string Endpoint)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ulong? Session { get; init; }
}

/// <param name="Version">The version after the command. Null: the register does not exist.</param>
internal sealed record WriteReport(string Key, bool Done, ulong? Version, string Endpoint);

/// <param name="Groups">The number of replicated logs.</param>
internal sealed record BackupReport(
    string File, string Cluster, int Groups, int Decisions, long Bytes, IReadOnlyList<string> OmittedGroups, bool PossiblyIncomplete);

/// <param name="Event">put, delete or reset.</param>
/// <param name="Revision">One less than that of the change, if more changes follow.</param>
/// <param name="Version">0 in a reset: the register does not exist.</param>
/// <param name="Value">In base64.</param>
internal sealed record WatchReport(string Event, ulong Revision, string Key, ulong Version, ReadOnlyMemory<byte>? Value)
{
    /// <summary>True if more changes of this revision follow.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool More { get; init; }

    /// <summary>With <c>--from</c>, a later watch prints exactly the later events, or a reset.</summary>
    public required string Position { get; init; }
}
