using System.Collections.Immutable;

namespace Paxos.Protocol.Registers;

internal closed record RegisterQuery
{
    public const int MaxLimit = 1000;

    /// <summary>The maximum size of all values on a page, in bytes. Only a page with one register may be larger.</summary>
    public const int MaxPageBytes = 1024 * 1024;

    public sealed record Get(string Key) : RegisterQuery;

    /// <param name="After">The answer begins after this key, or with the first one.</param>
    /// <param name="Limit">The maximum number of registers in the answer, 1 to <see cref="MaxLimit"/>.</param>
    public sealed record Range(string Prefix, string? After, int Limit) : RegisterQuery
    {
        /// <summary>Returns as many of the first rows as <see cref="Limit"/> and <see cref="MaxPageBytes"/> allow.</summary>
        /// <param name="extraBytes">Returns a row's overhead in bytes. Null: only the values count.</param>
        public RegisterAnswer Cut(ulong revision, IEnumerable<RegisterRow> rows, Func<RegisterRow, int>? extraBytes = null)
        {
            var page = ImmutableArray.CreateBuilder<RegisterRow>();
            var bytes = 0L;
            foreach (var row in rows)
            {
                bytes += row.Value.Bytes.Length + (extraBytes?.Invoke(row) ?? 0);
                if (page.Count == Limit || (page.Count > 0 && bytes > MaxPageBytes))
                    return new RegisterAnswer(revision, page.ToImmutable(), page[^1].Key);
                page.Add(row);
            }
            return new RegisterAnswer(revision, page.ToImmutable(), Next: null);
        }
    }

    public Value Encode()
    {
        var writer = new CanonicalWriter();
        if (this is Get get)
        {
            writer.Number(1);
            writer.Text(get.Key);
        }
        else if (this is Range range)
        {
            writer.Number(2);
            writer.Text(range.Prefix);
            writer.Flag(range.After is not null);
            writer.Text(range.After ?? "");
            writer.Number((ulong)range.Limit);
        }
        return new Value(writer.Written.ToArray());
    }

    /// <exception cref="FormatException">The bytes are not a valid query.</exception>
    public static RegisterQuery Decode(Value query) => RegisterFormat.Decode(query, static (Value _, ref CanonicalReader reader) =>
        reader.Number() switch
        {
            1 => new Get(RegisterFormat.Text(ref reader)),
            2 => (RegisterQuery)DecodeRange(ref reader),
            _ => throw new FormatException("no such query"),
        });

    private static Range DecodeRange(ref CanonicalReader reader)
    {
        var prefix = RegisterFormat.Text(ref reader);
        var hasAfter = reader.Flag();
        var after = RegisterFormat.Text(ref reader);
        var limit = reader.Number();
        return limit is >= 1 and <= MaxLimit
            ? new Range(prefix, hasAfter ? after : null, (int)limit)
            : throw new FormatException($"the limit must be 1 to {MaxLimit}");
    }
}

internal readonly record struct RegisterRow(string Key, ulong Version, Value Value)
{
    /// <summary>The remaining time to live. 0: there is none, or it is unknown. It differs between nodes, so it is not encoded.</summary>
    internal ulong TtlMs { get; init; }

    /// <summary>The session that owns the key. 0: none. It is not encoded, because older clients refuse more bytes.</summary>
    internal ulong Session { get; init; }
}

/// <param name="Revision">The last change that the machine had applied when it answered.</param>
/// <param name="Rows">Sorted by the UTF-8 bytes of the keys.</param>
/// <param name="Next">The next page begins after this key. Null: this is the last page.</param>
internal sealed record RegisterAnswer(ulong Revision, EquatableArray<RegisterRow> Rows, string? Next)
{
    public Value Encode()
    {
        // A page is large, and a buffer that grows would copy it several times. It grows only if a key is not ASCII.
        var bytes = (4 * CanonicalWriter.MaxNumberBytes) + (Next?.Length ?? 0);
        foreach (var row in Rows.AsSpan())
            bytes += (2 * CanonicalWriter.MaxNumberBytes) + row.Key.Length + row.Value.Bytes.Length;
        var writer = new CanonicalWriter(bytes);
        writer.Number(Revision);
        writer.Flag(Next is not null);
        writer.Text(Next ?? "");
        writer.Number((ulong)Rows.Count);
        foreach (var row in Rows.AsSpan())
        {
            writer.Text(row.Key);
            writer.Number(row.Version);
            writer.Bytes(row.Value.Bytes.Span);
        }
        return writer.Taken;
    }

    /// <exception cref="FormatException">The bytes are not a valid answer.</exception>
    public static RegisterAnswer Decode(Value answer) => RegisterFormat.Decode(answer, static (Value whole, ref CanonicalReader reader) =>
    {
        var revision = reader.Number();
        var hasNext = reader.Flag();
        var next = RegisterFormat.Text(ref reader);
        var rows = ImmutableArray.CreateBuilder<RegisterRow>();
        for (var left = reader.Number(); left > 0; left--)
            rows.Add(new RegisterRow(RegisterFormat.Text(ref reader), reader.Number(), RegisterFormat.Value(whole, ref reader)));
        return new RegisterAnswer(revision, rows.ToImmutable(), hasNext ? next : null);
    });
}
