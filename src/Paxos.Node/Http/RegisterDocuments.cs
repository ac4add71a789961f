using System.Text.Json.Serialization;
using Paxos.Actors.Registers;

namespace Paxos.Node.Http;

/// <summary>A register in JSON.</summary>
/// <param name="Value">In base64. Null: the register does not exist.</param>
internal sealed record RegisterDocument(string Key, ulong Version, ReadOnlyMemory<byte>? Value)
{
    /// <summary>Only set in events that may lack an id: in the reset of a prefix, and with <see cref="More"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ulong? Revision { get; init; }

    /// <summary>True if more changes of this revision follow.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool More { get; init; }

    /// <summary>The remaining time to live in seconds. Only set in a range, for a register that expires.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Ttl { get; init; }

    public static RegisterDocument From(RegisterItem item) => new(item.Key, item.Version, item.Value) { Ttl = TtlOf(item) };

    /// <summary>Returns whole seconds, rounded up. So a write with this time to live is valid, and does not expire earlier.</summary>
    public static long? TtlOf(RegisterItem item) => item.Ttl is { } ttl ? (long)Math.Ceiling(ttl.TotalSeconds) : null;
}

/// <param name="Next">The value of <c>after</c> for the next page. Null: this is the last one.</param>
internal sealed record RangeDocument(ulong Revision, IReadOnlyList<RegisterDocument> Items, string? Next)
{
    public static RangeDocument From(RegisterPage page) =>
        new(page.Revision, [.. page.Items.Select(RegisterDocument.From)], page.Next);
}
