namespace Paxos.TestKit.Tests.Watches;

/// <summary>What the runs of <see cref="ResumeSpec"/> must reach, because they prove nothing about it otherwise.</summary>
internal enum Situation
{
    OnMember,
    OnClient,
    InsideRevision,
    InsideCommand,
    InsideReset,
    InjectedReset,
    Deployment,
    LeaderChange,
    RestartFromSnapshot,
    InstalledSnapshot,
    RegistersBehindHistory,
    MachineBehindHistory,

    // Random faults, under the names of their kinds.
    Crash,
    PowerLoss,
    Pause,
    Partition,
}
