using System.Collections;
using System.Globalization;
using Paxos.Protocol;

namespace Paxos.Actors.Monitoring;

/// <summary>Prints the records of the status with the items of their collections. The compiler would print the type names.</summary>
internal static class StatusText
{
    /// <summary>Returns the name of the record, and its public properties that are not null.</summary>
    public static string Of(object record)
    {
        var members =
            from property in record.GetType().GetProperties()
            let value = property.GetValue(record)
            where value is not null
            orderby property.MetadataToken
            select $"{property.Name} = {Format(value)}";
        return $"{record.GetType().Name} {{ {string.Join(", ", members)} }}";
    }

    private static string? Format(object value) => value switch
    {
        IReadOnlyDictionary<NodeId, ulong> lags => Format(lags.OrderBy(lag => lag.Key).Select(lag => $"{lag.Key}: {lag.Value}")),
        IEnumerable items and not string => $"[{string.Join(", ", items.Cast<object>())}]",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };
}
