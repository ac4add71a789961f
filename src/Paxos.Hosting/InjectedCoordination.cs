using Paxos.Actors;
using Paxos.Coordination;

namespace Paxos.Hosting;

/// <summary>The locks and elections of a member or a client.</summary>
internal sealed class InjectedCoordination(IPaxos paxos) : ICoordination
{
    public ILock Lock(string name, LockOptions? options = null) => paxos.Lock(name, options);

    public IElection Election(string name, LockOptions? options = null) => paxos.Election(name, options);
}
