namespace Paxos.Node.Tests.Processes;

/// <summary>An earlier version of the program, built from the repository's history and kept for the next run.</summary>
/// <param name="LogRules">The newest log rules of that version.</param>
internal sealed record EarlierVersion(string Commit, int LogRules)
{
    private static readonly string Gate = Path.Combine(Repository.Root, "tests", "System", "Compatibility");

    /// <summary>The release that this build must stay compatible with.</summary>
    public static EarlierVersion Release => new(File.ReadAllText(Path.Combine(Gate, "release")).Trim(), LogRules: 12);

    /// <summary>Release 0.2.0, the last one without the file peer-stores. Only nightly tests use this and the older releases.</summary>
    public static EarlierVersion WithoutPeerStores => new("38da1c04f3c19fbda164ee858ae2ba108eb6b9fb", LogRules: 12);

    /// <summary>The last release whose store has format 2.</summary>
    public static EarlierVersion WithLogRules11 => new("982eab7752b30d7e37324d8b8e35346ebe6432c3", LogRules: 11);

    /// <summary>The last release whose log does not record its settings.</summary>
    public static EarlierVersion WithLogRules9 => new("1b2f68bd3b587446f502b58a1436b712c5a48760", LogRules: 9);

    /// <summary>The release before <see cref="WithLogRules9"/>. It has no store of decisions.</summary>
    public static EarlierVersion WithLogRules6 => new("aab5db67b86597aebfa461b47bf85e0a5c143dd2", LogRules: 6);

    /// <summary>The release before <see cref="WithLogRules6"/>.</summary>
    public static EarlierVersion WithLogRules4 => new("16777b726d647912f17e450322dbd9f29f13eb5d", LogRules: 4);

    /// <summary>Returns the path of paxos.dll. The compatibility gate uses the same build.</summary>
    public async Task<string> BuildAsync()
    {
        await using var build = new RunningProgram(["bash", Path.Combine(Gate, "build.sh"), Commit]);
        await build.SucceedAsync();
        var output = Directory.GetDirectories(Path.Combine(build.Output, "src", "Paxos.Node", "bin", "Debug")).Single();
        return Path.Combine(output, "paxos.dll");
    }
}
