namespace Paxos.Node.Tests.Processes;

/// <summary>The release that this build must work with. It is built from the repository's history, and kept for the next run.</summary>
internal static class LastRelease
{
    /// <summary>The newest log rules of the release.</summary>
    public const int LogRules = 14;

    /// <summary>Returns the path of paxos.dll.</summary>
    public static Task<string> ProgramAsync() => BuiltAsync("Paxos.Node", "paxos.dll");

    /// <summary>Returns the path of paxosctl.dll, which has the code of the native program.</summary>
    public static Task<string> CtlAsync() => BuiltAsync("Paxos.Ctl", "paxosctl.dll");

    /// <summary>Returns the path of tests/System/Compatibility/Client.cs, built against the release.</summary>
    public static Task<string> ClientAsync() => RunAsync("client.sh");

    /// <summary>Returns the path of tests/System/Compatibility/Member.cs, built against the release.</summary>
    public static Task<string> MemberAsync() => RunAsync("client.sh", "Member");

    /// <summary>Returns the path of the same app, built against this version.</summary>
    public static Task<string> UpgradedMemberAsync() => RunAsync("client.sh", "Member", AppContext.BaseDirectory);

    private static async Task<string> BuiltAsync(string project, string file)
    {
        var builds = Path.Combine(await RunAsync("build.sh"), "src", project, "bin", "Debug");
        return Path.Combine(Directory.GetDirectories(builds).Single(), file);
    }

    private static async Task<string> RunAsync(string script, params string[] arguments)
    {
        var path = Path.Combine(Repository.Root, "tests", "System", "Compatibility", script);
        await using var run = new RunningProgram(["bash", path, .. arguments]);
        await run.SucceedAsync();
        return run.Output;
    }
}
