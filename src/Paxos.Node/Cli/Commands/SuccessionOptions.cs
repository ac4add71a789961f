using System.CommandLine;
using System.Globalization;
using Paxos.Actors;

namespace Paxos.Node.Cli;

/// <summary>The options that <c>paxos restore</c> and <c>paxos recover</c> share.</summary>
internal sealed class SuccessionOptions
{
    public Option<string?> Cluster { get; } = new("--cluster")
    {
        Description = "Give the new cluster another name, as for a test. The old cluster and its clients ignore it",
        HelpName = "NAME",
    };

    public Option<bool> Replace { get; } = new("--replace")
    {
        Description = "Keep the name, and take the place of the old cluster, whose nodes stop. This or --cluster is required",
    };

    public DurationOption Grace { get; } = new(
        "--grace",
        $"Time after the start in which no lock is granted [default: {RestoreOptions.DefaultGrace.TotalSeconds}s, if no lock lasts longer]",
        TimeSpan.Zero,
        TimeSpan.FromDays(1));

    public Option<string?> Floor { get; } = new("--floor")
    {
        Description = "Versions and fencing tokens begin above this number [default: the clock, in microseconds]",
        HelpName = "N",
    };

    /// <exception cref="UsageException">The floor is not a number in range, or the user has not chosen the kind of cluster.</exception>
    public RestoreOptions Read(ParseResult parsed)
    {
        var text = parsed.GetValue(Floor) ?? "0";
        if (TypedNumber.Parse(text) is not { } floor || floor > RestoreOptions.MaxFloor)
            throw new UsageException($"--floor: '{text}' is no whole number from 0 to {RestoreOptions.MaxFloor}.");
        var options = new RestoreOptions { Replace = parsed.GetValue(Replace), Grace = parsed.GetValue(Grace), Floor = floor };
        try
        {
            // Before the command has consumed its standard input.
            options.Check(parsed.GetValue(Cluster));
            return options;
        }
        catch (ArgumentException e)
        {
            throw Refusal(e);
        }
    }

    /// <summary>Returns the error for options that do not fit the old data.</summary>
    public static UsageException Refusal(ArgumentException e) => new(Printable.Line(e.Message));

    /// <summary>Tells the operator what the new cluster means for the old one and its clients.</summary>
    public static string Describe(RestoreOptions options, string? cluster)
    {
        var effect = options.Replace
            ? "The new cluster stops the nodes of the old one. It ends the old sessions, locks and leases"
            : $"The new cluster needs paxos.cluster = {cluster}. The old cluster and its clients are not affected. The new one begins "
                + "without sessions, locks and leases";
        return string.Create(
            CultureInfo.InvariantCulture, $"{effect}, and grants no lock in its first {options.GraceInForce.TotalSeconds} s (--grace).");
    }
}
