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
    public const ulong Oldest = 13;

    /// <summary>A node that supports this number can read <see cref="StateWanted"/>.</summary>
    public const ulong StatesAreOffered = 14;

    /// <summary>A member proposes an attempt of a transaction (<see cref="AttemptKind"/>) only under this number or a higher one.</summary>
    public const ulong Attempts = 14;

    /// <summary>A member proposes the end of a claim only under this number or a higher one.</summary>
    public const ulong EndedClaims = 14;

    /// <summary>The highest number that this release supports.</summary>
    public const ulong Newest = 14;
}
