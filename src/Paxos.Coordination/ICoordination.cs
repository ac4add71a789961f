using Paxos.Actors;

namespace Paxos.Coordination;

/// <summary>Creates locks and elections. <c>AddPaxos</c> registers it, so that an app can inject, mock or decorate it.</summary>
/// <remarks>If your own <see cref="IPaxos"/> implements it too, the extension methods <c>Lock</c> and <c>Election</c> use it.</remarks>
public interface ICoordination
{
    /// <inheritdoc cref="PaxosCoordination.Lock"/>
    ILock Lock(string name, LockOptions? options = null);

    /// <inheritdoc cref="PaxosCoordination.Election"/>
    IElection Election(string name, LockOptions? options = null);
}
