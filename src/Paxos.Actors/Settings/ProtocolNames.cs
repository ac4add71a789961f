using System.Collections.Immutable;

namespace Paxos.Actors.Settings;

/// <summary>
/// The protocols that can keep the log of a group, as they are called in the settings, on the disk, between the nodes and in the status. The
/// names must never change.
/// </summary>
internal static class ProtocolNames
{
    /// <summary>Multi-Paxos.</summary>
    public const string Paxos = "paxos";

    public const string Raft = "raft";

    public static ImmutableArray<string> All { get; } = [Paxos, Raft];
}
