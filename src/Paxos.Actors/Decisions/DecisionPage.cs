using System.Text;
using Paxos.Protocol;

namespace Paxos.Actors.Decisions;

/// <summary>Decisions in the ordinal order of their names.</summary>
/// <param name="Next">The value of <c>after</c> for the next page. Null: this is the last page. An earlier page may be short, or even empty.</param>
public sealed record DecisionPage(IReadOnlyList<Decision.Decided> Items, string? Next)
{
    internal const int ReadsAtOnce = 64;

    /// <param name="names">The sorted names, which may include undecided ones. More names than the limit mean that another page follows.</param>
    /// <param name="hasTime">Returns false if the page must end, so that the call meets its deadline.</param>
    internal static async Task<DecisionPage> ReadAsync(IReadOnlyList<string> names, int limit, Func<string, Task<string?>> read, Func<bool> hasTime)
    {
        var items = new List<Decision.Decided>();
        var (count, bytes) = (0, 0);
        foreach (var chunk in names.Take(limit).Chunk(ReadsAtOnce))
        {
            var values = await Task.WhenAll(chunk.Select(read)).ConfigureAwait(false);
            for (var i = 0; i < chunk.Length && bytes < NameRange.PageBytes; i++, count++)
            {
                if (values[i] is not { } value)
                    continue;
                items.Add(new Decision.Decided(chunk[i], value));
                bytes += Encoding.UTF8.GetByteCount(chunk[i]) + Encoding.UTF8.GetByteCount(value);
            }
            if (bytes >= NameRange.PageBytes || !hasTime())
                break;
        }
        return new DecisionPage(items, count < names.Count ? names[count - 1] : null);
    }
}
