using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.State;

/// <summary>The condition of this node's store of decisions, after one turn of its learner.</summary>
internal sealed record StoreFacts
{
    /// <inheritdoc cref="StoreLearner.Lags"/>
    public bool Lags { get; init; } = true;

    /// <summary>True if the store lags by more rows than it can copy within a moment.</summary>
    public bool IsFarBehind { get; init; }

    /// <summary>True if the store takes no more rows. The acceptor then opens no instances, but answers reads.</summary>
    public bool IsFull { get; init; }

    /// <summary>The damage in the store, with its remedy, or null.</summary>
    public string? Damage { get; init; }

    /// <summary>What the copy of the other stores waits for, or null.</summary>
    public string? CopyWait { get; init; }

    /// <inheritdoc cref="StoreCondition.Obstacle"/>
    /// <param name="trouble">Why the store cannot be written, or null. The learner then has no turns, so the other facts are old.</param>
    public string? Obstacle(string? trouble) =>
        Damage ?? trouble ?? (Lags ? CopyWait : null)
        ?? (IsFarBehind ? "It is still copying them. Try again when it has caught up." : null);
}
