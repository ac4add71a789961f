namespace Paxos.Cli.Primitives;

/// <summary>The user's input is wrong. The message says what to do.</summary>
internal sealed class UsageException(string message) : Exception(message);
