using Paxos.Actors.Monitoring;

namespace Paxos.AspNetCore.Http;

/// <summary>The JSON form of <see cref="HealingStatus"/>.</summary>
internal sealed record HealingDocument(int WantedVoters, bool Paused, IReadOnlyList<string> Waits, IReadOnlyList<HealingChange> Changes)
{
    public static HealingDocument? From(HealingStatus? status) => status is null ? null : new(status.WantedVoters, status.IsPaused, status.Waits, status.Changes);
}

/// <summary>The body of <c>POST /v1/healing</c>, and of its answer.</summary>
internal sealed record PauseDocument(bool? Paused);
