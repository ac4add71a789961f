namespace Paxos.Node.Tests.Processes;

/// <summary>The release that this build must work with. It is built from the repository's history, and kept for the next run.</summary>
internal static class LastRelease
{
    /// <summary>The newest log rules of the release.</summary>
    public const int LogRules = 13;

    /// <summary>Returns the path of paxos.dll.</summary>
    public static async Task<string> ProgramAsync()
    {
        var builds = Path.Combine(await RunAsync("build.sh"), "src", "Paxos.Node", "bin", "Debug");
        return Path.Combine(Directory.GetDirectories(builds).Single(), "paxos.dll");
    }

    /// <summary>Returns the path of tests/System/Compatibility/Client.cs, built against the release.</summary>
    public static Task<string> ClientAsync() => RunAsync("client.sh");

    /// <summary>Returns the path of tests/System/Compatibility/Member.cs, built against the release.</summary>
    public static Task<string> MemberAsync() => RunAsync("client.sh", "Member");

    /// <summary>Returns the path of the same app, built against this version.</summary>
    public static Task<string> UpgradedMemberAsync() => RunAsync("client.sh", "Member", AppContext.BaseDirectory);

    private static async Task<string> RunAsync(string script, params string[] arguments)
    {
        var path = Path.Combine(Repository.Root, "tests", "System", "Compatibility", script);
        await using var run = new RunningProgram(["bash", path, .. arguments]);
        await run.SucceedAsync();
        return run.Output;
    }
}
