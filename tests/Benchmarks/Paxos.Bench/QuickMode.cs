namespace Paxos.Bench;

/// <summary>With QUICK=1 in the environment, the benchmarks use tiny sizes, only to prove that they work.</summary>
internal static class QuickMode
{
    public static int Sized(int full, int quick) => Environment.GetEnvironmentVariable("QUICK") is null or "" or "0" ? full : quick;
}
