namespace Paxos.Protocol;

/// <summary>
/// The current time. The host passes it to the roles, because the core has no clock. The time never decides who leads or what is chosen.
/// </summary>
/// <param name="MonotonicMs">Milliseconds since an arbitrary time. It never decreases. The log's time advances with it.</param>
/// <param name="WallMs">Milliseconds since 1970-01-01 UTC. It may be wrong, so no deadline depends on it.</param>
internal readonly record struct Now(ulong MonotonicMs, ulong WallMs);
