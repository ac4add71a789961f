namespace Paxos.TestKit.Scenarios;

/// <summary>Ends a run that takes too long.</summary>
/// <param name="Messages">How many messages the nodes may send.</param>
internal sealed record RunLimits(int Messages, CancellationToken Cancellation)
{
    /// <summary>More messages mean that the roles send them in an endless loop.</summary>
    public static readonly RunLimits Default = new(100_000, CancellationToken.None);
}

internal sealed class RunTooLongException(string message) : Exception(message);
