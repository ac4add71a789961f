namespace Paxos.Protocol.Log;

/// <summary>Is called whenever a replica is between two entries, on its thread. The test kit compares the replicas with it.</summary>
internal interface IReplicaObserver
{
    void OnApplied(Replica replica, Entry entry);

    void OnFreezing();

    void OnRestored(Replica replica);
}
