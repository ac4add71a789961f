namespace Paxos.TestKit.Simulation;

/// <summary>Rare events in the life of leases. They happen only in runs with <see cref="SimulationOptions.LeaseOwners"/>.</summary>
internal static class LeaseMarks
{
    public const string WonFromQueue = "an owner that waited got the lease";
    public const string Refused = "a lease was refused, because another owner held it";
    public const string Expired = "a lease was not renewed in time";
    public const string TakenOver = "a process took over the lease of an earlier process of the same owner";
    public const string GivenUpFirst = "an owner had given up a lease before the log did";
    public const string Paused = "an owner paused while it held a lease";
    public const string LeaderChanged = "the leader changed while a lease was held";

    public static readonly string[] All = [WonFromQueue, Refused, Expired, TakenOver, GivenUpFirst, Paused, LeaderChanged];
}
