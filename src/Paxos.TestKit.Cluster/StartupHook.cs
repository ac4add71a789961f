using Paxos.TestKit.AkkaCluster.Shims;

/// <summary>.NET calls this class before the entry point of a test process, and requires this name without a namespace.</summary>
internal static class StartupHook
{
    public static void Initialize() => HashSeeds.Fix();
}
