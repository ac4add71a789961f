namespace Paxos.Protocol.Log;

/// <summary>
/// Numbers the changes to how replicas apply the log. Nodes of two releases apply the same entries during a rolling upgrade, so a change
/// takes effect at an entry (<see cref="Command.UseRules"/>). The leader writes it when every member supports the change.
/// </summary>
/// <remarks>
/// To add a change, raise <see cref="Newest"/>, add a question to <c>EntryRules</c>, and ask it where the replica behaves differently.
/// Keep the old behavior, because logs hold older entries. An older release can neither apply the later entries nor restore their
/// snapshots.
/// </remarks>
internal static class LogRules
{
    /// <summary>The lowest number that a node runs. A leader brings it into force before any command, so no caller asks for it.</summary>
    public const ulong Oldest = 14;

    /// <summary>The first release with the rules <see cref="Oldest"/>. Older nodes and clients are refused.</summary>
    public const string OldestRelease = "0.6.0";

    /// <summary>The highest number that this release supports.</summary>
    public const ulong Newest = 15;
}
