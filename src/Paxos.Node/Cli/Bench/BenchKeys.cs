using System.Globalization;
using Paxos.Actors.Registers;

namespace Paxos.Node.Cli;

internal sealed class BenchKeys
{
    private readonly string prefix;

    // The numbers after the prefix. Null: 0 to Count - 1.
    private readonly int[]? numbers;

    /// <param name="groups">Use only keys of the first groups. Null: all groups.</param>
    public BenchKeys(string prefix, int count, int? groups = null, int groupsInCluster = 1)
    {
        this.prefix = prefix;
        Count = count;
        if (groups is null || groups >= groupsInCluster)
            return;
        numbers = new int[count];
        for (int number = 0, found = 0; found < count; number++)
        {
            if (RegisterGroups.IndexOf(Name(number), groupsInCluster) < groups)
                numbers[found++] = number;
        }
    }

    public int Count { get; }

    public string Of(long n) => Name(numbers is null ? n % Count : numbers[n % Count]);

    // No other run uses this prefix.
    public static string NewPrefix() => $"bench/{Guid.NewGuid().ToString("N")[..12]}/";

    // 22 bytes. With 63 random bits, a repeated name is too rare to change a result.
    public static string RandomName() => string.Create(CultureInfo.InvariantCulture, $"bench/{Random.Shared.NextInt64():x16}");

    private string Name(long number) => string.Create(CultureInfo.InvariantCulture, $"{prefix}{number}");
}
