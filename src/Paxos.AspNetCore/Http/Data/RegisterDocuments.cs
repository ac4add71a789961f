using System.Text.Json.Serialization;
using Paxos.Actors.Registers;
using Paxos.Protocol.Registers;

namespace Paxos.AspNetCore.Http;

/// <summary>A register in JSON.</summary>
/// <param name="Value">In base64. Null: the register does not exist.</param>
internal sealed record RegisterDocument(string Key, ulong Version, ReadOnlyMemory<byte>? Value)
{
    /// <summary>Only set in an event: the revision of the change or the reset.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ulong? Revision { get; init; }

    /// <summary>Only set in an event: its <see cref="WatchPosition"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Position { get; init; }

    /// <summary>True if more changes of this revision follow.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool More { get; init; }

    /// <summary>The remaining time to live in seconds. Only set in a range, for a register that expires.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Ttl { get; init; }

    /// <summary>Only set in a range, for a register that ends with a session.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ulong? Session { get; init; }

    public static RegisterDocument From(RegisterItem item) =>
        new(item.Key, item.Version, item.Value) { Ttl = TtlOf(item), Session = item.Session };

    /// <summary>Returns whole seconds, rounded up. So a write with this time to live is valid, and does not expire earlier.</summary>
    public static long? TtlOf(RegisterItem item) => item.Ttl is { } ttl ? (long)Math.Ceiling(ttl.TotalSeconds) : null;
}

/// <param name="Next">The value of <c>after</c> for the next page. Null: this is the last one.</param>
internal sealed record RangeDocument(ulong Revision, IReadOnlyList<RegisterDocument> Items, string? Next)
{
    public static RangeDocument From(RegisterPage page) =>
        new(page.Revision, [.. page.Items.Select(RegisterDocument.From)], page.Next);
}

/// <param name="User">The session's owner. Empty if an admin or a member's own app opened it, or if the cluster has no users.</param>
/// <param name="Timeout">In seconds.</param>
internal sealed record SessionItem(ulong Id, string User, double Timeout, IReadOnlyList<string> Keys, bool MoreKeys);

/// <param name="Next">The value of <c>after</c> for the next page. Null: this is the last one.</param>
internal sealed record SessionPage(IReadOnlyList<SessionItem> Items, string? Next)
{
    public const int MaxItems = 100;

    public static SessionPage Of(IReadOnlyList<ListedSession> sessions, int limit) =>
        new([.. sessions.Take(limit).Select(ItemOf)], sessions.Count > limit ? $"{sessions[limit - 1].Session.Id}" : null);

    private static SessionItem ItemOf(ListedSession listed) => new(
        listed.Session.Id,
        listed.Session.User,
        listed.Session.TimeoutMs / 1000.0,
        [.. listed.Keys.Order(RegisterKey.ByBytes).Take(ListedSession.MaxKeys)],
        listed.Keys.Count > ListedSession.MaxKeys);
}
