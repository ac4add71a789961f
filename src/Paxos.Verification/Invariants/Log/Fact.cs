namespace Paxos.TestKit.Protocols;

/// <summary>Something that a node remembers, such as a promise.</summary>
/// <param name="Ballot">A ballot, or a term.</param>
public sealed record Fact(string Name, string? Value, string? Ballot = null);
