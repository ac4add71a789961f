namespace Paxos.Actors.Settings;

/// <summary>The names of the groups that the product runs for its own services. They are stored, and must never change.</summary>
internal static class ServiceGroups
{
    public const string Leases = "paxos-leases";
    public const string Users = "users";
    public const string ZooKeeper = "zookeeper";

    public static bool Includes(string group) => group is Leases or Users or ZooKeeper;
}
