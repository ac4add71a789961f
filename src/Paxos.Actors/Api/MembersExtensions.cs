using Paxos.Actors.Members;
using Paxos.Actors.Monitoring;
using Paxos.Protocol;

namespace Paxos.Actors;

/// <summary>The calls of <see cref="IMembers"/> with names as strings. A malformed name causes <see cref="ArgumentException"/>.</summary>
public static class MembersExtensions
{
    // These are extensions, because overloads in the interface would make a call with new("d") ambiguous.

    /// <inheritdoc cref="IMembers.AddAsync"/>
    public static Task<ConfigurationStatus> AddAsync(
        this IMembers members, string node, string? address = null, CancellationToken ct = default) =>
        members.AddAsync(IdOf(node), address, ct);

    /// <inheritdoc cref="IMembers.RemoveAsync"/>
    public static Task<ConfigurationStatus> RemoveAsync(this IMembers members, string node, CancellationToken ct = default) =>
        members.RemoveAsync(IdOf(node), ct);

    /// <inheritdoc cref="IMembers.PromoteAsync"/>
    public static Task<ConfigurationStatus> PromoteAsync(this IMembers members, string node, CancellationToken ct = default) =>
        members.PromoteAsync(IdOf(node), ct);

    /// <inheritdoc cref="IMembers.ReplaceAsync"/>
    public static Task<ConfigurationStatus> ReplaceAsync(
        this IMembers members, string node, string? address = null, CancellationToken ct = default) =>
        members.ReplaceAsync(IdOf(node), address, ct);

    /// <inheritdoc cref="IMembers.TransferLeadershipAsync"/>
    public static Task TransferLeadershipAsync(this IMembers members, string node, CancellationToken ct = default) =>
        members.TransferLeadershipAsync(IdOf(node), ct);

    private static NodeId IdOf(string node) => NodeId.IsValid(node)
        ? new NodeId(node)
        : throw new ArgumentException($"'{node}' is not a node id: 1 to {NodeId.MaxLength} characters of a-z A-Z 0-9 - _ .", nameof(node));
}
