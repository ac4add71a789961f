namespace Paxos.Node.Http;

/// <param name="At">In milliseconds since 1970.</param>
/// <param name="Writes">Writes in one second.</param>
/// <param name="Reads">Reads in one second.</param>
/// <param name="MedianMs">Half of the calls took at most this long. Null: there were no calls.</param>
/// <param name="SlowestMs">99 % of the calls took at most this long.</param>
internal sealed record SampleDocument(long At, double Writes, double Reads, double? MedianMs, double? SlowestMs)
{
    public static SampleDocument From(ActivitySample sample) => new(
        sample.At.ToUnixTimeMilliseconds(),
        Math.Round(sample.Writes, 1),
        Math.Round(sample.Reads, 1),
        sample.Median?.TotalMilliseconds,
        sample.Slowest?.TotalMilliseconds);
}

/// <param name="At">In milliseconds since 1970.</param>
/// <param name="Level">info, warning or error.</param>
internal sealed record EventDocument(long At, string Level, string Text);

/// <param name="Events">Null: the user may not see them.</param>
internal sealed record ActivityDocument(IReadOnlyList<SampleDocument> Samples, IReadOnlyList<EventDocument>? Events);
