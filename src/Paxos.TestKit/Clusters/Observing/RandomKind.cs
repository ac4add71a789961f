namespace Paxos.TestKit.Clusters;

/// <summary>The <see cref="FaultKinds"/> and the <see cref="AppFaults"/> together, under the same names.</summary>
/// <remarks>They are two types, because programs have compiled in the value of <see cref="FaultKinds.All"/>.</remarks>
internal enum RandomKind
{
    Crash,
    PowerLoss,
    Stop,
    Pause,
    Partition,
    MessageLoss,
    SlowDisk,
    SlowStore,
    StoreOutage,
    BrokenConnection,
    Overload,
    FullQuota,

    // These have no flags of their own, and come with FaultKinds.All.
    WatchReset,
    LostAnswer,
    LostWrite,
    RefusedWrite,
    LostRenewals,
}

internal static class RandomKinds
{
    public static RandomKind[] In<TFlags>(TFlags flags)
        where TFlags : struct, Enum =>
        Array.FindAll(Enum.GetValues<RandomKind>(), kind => Enum.TryParse<TFlags>($"{kind}", out var flag) && flags.HasFlag(flag));

    public static RandomKind[] ApiFaultsIn(FaultKinds flags) => flags.HasFlag(FaultKinds.All)
        ? [.. In(flags & ~FaultKinds.All), .. Enum.GetValues<RandomKind>().Where(kind => kind >= RandomKind.WatchReset)]
        : In(flags & ~FaultKinds.All);

    public static bool IsRestart(this RandomKind kind) => kind is RandomKind.Crash or RandomKind.PowerLoss or RandomKind.Stop;

    /// <summary>True if the process keeps running and stays in the quorum, so that it can have another fault too.</summary>
    public static bool IsAppFault(this RandomKind kind) => kind >= RandomKind.SlowStore;

    /// <summary>True if the fault acts through the <see cref="ProcessObserver"/>.</summary>
    public static bool IsApiFault(this RandomKind kind) => kind >= RandomKind.Overload;
}
