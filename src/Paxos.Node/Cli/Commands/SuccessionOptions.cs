using System.CommandLine;
using System.Globalization;
using Paxos.Actors;

namespace Paxos.Node.Commands;

/// <summary>The options that <c>paxos restore</c> and <c>paxos recover</c> share.</summary>
internal sealed class SuccessionOptions
{
    private static readonly TimeSpan DefaultGrace = new RestoreOptions().Grace;

    public DurationOption Grace { get; } = new(
        "--grace", $"Time after the start in which no lock is granted [default: {DefaultGrace.TotalSeconds}s]", TimeSpan.Zero, TimeSpan.FromDays(1));

    public Option<string?> Floor { get; } = new("--floor")
    {
        Description = "Versions and fencing tokens begin above this number [default: the clock, in microseconds]",
        HelpName = "N",
    };

    /// <exception cref="UsageException">The floor is not a number in range.</exception>
    public RestoreOptions Read(ParseResult parsed)
    {
        var text = parsed.GetValue(Floor) ?? "0";
        if (TypedNumber.Parse(text) is not { } floor || floor > RestoreOptions.MaxFloor)
            throw new UsageException($"--floor: '{text}' is no whole number from 0 to {RestoreOptions.MaxFloor}.");
        return new RestoreOptions { Grace = parsed.GetValue(Grace) ?? DefaultGrace, Floor = floor };
    }

    /// <summary>Tells the operator what the clients of the old cluster will see.</summary>
    public static string Describe(RestoreOptions options) => string.Create(
        CultureInfo.InvariantCulture,
        $"All sessions, locks and leases of the old cluster end. The new one grants no lock in its first {options.Grace.TotalSeconds} s (--grace).");
}
