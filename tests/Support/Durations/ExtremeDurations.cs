using System.Globalization;

namespace Paxos.Durations;

/// <summary>The values with which every duration must work, or be refused by its name.</summary>
public static class ExtremeDurations
{
    public static readonly TimeSpan Year = TimeSpan.FromDays(365);

    public static IReadOnlyList<TimeSpan> All { get; } =
        [TimeSpan.Zero, TimeSpan.FromSeconds(-1), TimeSpan.FromDays(30), Year, Timeout.InfiniteTimeSpan, TimeSpan.MaxValue];

    /// <summary>The same values, as a setting, a flag or a query has them.</summary>
    public static IEnumerable<string> Texts => All.Select(Text);

    public static string Text(TimeSpan duration) =>
        duration == Timeout.InfiniteTimeSpan ? "infinite" : string.Create(CultureInfo.InvariantCulture, $"{duration.TotalMilliseconds}ms");

    public static bool IsDuration(Type type) => type == typeof(TimeSpan) || type == typeof(TimeSpan?);

    public static IEnumerable<string> PropertiesOf(Type type) =>
        type.GetProperties().Where(property => IsDuration(property.PropertyType)).Select(property => property.Name);
}
