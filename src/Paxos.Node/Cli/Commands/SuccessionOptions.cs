using System.CommandLine;
using System.Globalization;
using Paxos.Actors;

namespace Paxos.Node.Commands;

/// <summary>The options that <c>paxos restore</c> and <c>paxos recover</c> share.</summary>
internal sealed class SuccessionOptions
{
    private const int MaxGraceSeconds = 24 * 60 * 60;

    public Option<int> Grace { get; } = NumberOption.Create(
        "--grace", "Seconds after the start in which no lock is granted", (int)new RestoreOptions().Grace.TotalSeconds, 0, MaxGraceSeconds);

    public Option<string?> Floor { get; } = new("--floor")
    {
        Description = "Versions and fencing tokens begin above this number [default: the clock, in microseconds]",
        HelpName = "N",
    };

    /// <exception cref="UsageException">The floor is not a number in range.</exception>
    public RestoreOptions Read(ParseResult parsed)
    {
        var text = parsed.GetValue(Floor) ?? "0";
        if (!ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var floor) || floor > RestoreOptions.MaxFloor)
            throw new UsageException($"--floor: '{text}' is no whole number from 0 to {RestoreOptions.MaxFloor}.");
        return new RestoreOptions { Grace = TimeSpan.FromSeconds(parsed.GetValue(Grace)), Floor = floor };
    }

    /// <summary>Tells the operator what the clients of the old cluster will see.</summary>
    public static string Describe(RestoreOptions options) => string.Create(
        CultureInfo.InvariantCulture,
        $"All sessions, locks and leases of the old cluster end. The new one grants no lock in its first {options.Grace.TotalSeconds} s (--grace).");
}
