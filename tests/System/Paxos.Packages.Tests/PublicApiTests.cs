using System.Reflection;
using PublicApiGenerator;

namespace Paxos.Packages.Tests;

/// <summary>
/// The folder PublicApi has the approved public API of each package. <c>PAXOS_REWRITE=1</c> writes the current one. Review the difference:
/// a name that the user pages of the last release show may go or change only with an upgrade step, which the compatibility gate checks.
/// </summary>
public sealed class PublicApiTests
{
    private static readonly ApiGeneratorOptions Options = new() { IncludeAssemblyAttributes = false };

    public static readonly string[] Names =
    [
        "Paxos.Actors", "Paxos.AspNetCore", "Paxos.Coordination", "Paxos.Hosting", "Paxos.Protocol", "Paxos.Remoting", "Paxos.TestKit",
        "Paxos.TestKit.Cluster", "Paxos.TestKit.Hosting", "Paxos.TestKit.Xunit2", "Paxos.TestKit.Xunit3", "Paxos.ZooKeeper",
    ];

    // One project cannot use both versions of xUnit. Paxos.TestKit.Xunit3 has the source of Paxos.TestKit.Xunit2.
    public static TheoryData<string> Libraries => [.. Names.Except(["Paxos.TestKit.Xunit3"])];

    [Theory]
    [MemberData(nameof(Libraries))]
    public void The_public_API_is_the_approved_one(string library)
    {
        var api = Assembly.Load(library).GeneratePublicApi(Options).ReplaceLineEndings("\n");
        var file = Path.Combine(Repository.Root, "tests", "System", "Paxos.Packages.Tests", "PublicApi", $"{library}.txt");
        if (Environment.GetEnvironmentVariable("PAXOS_REWRITE") == "1" && Environment.GetEnvironmentVariable("CI") is not "true")
            File.WriteAllText(file, api);
        var approved = File.Exists(file) ? File.ReadAllText(file).Split('\n') : [];
        var current = api.Split('\n');
        string[] difference = [.. approved.Except(current).Select(line => $"- {line.Trim()}"), .. current.Except(approved).Select(line => $"+ {line.Trim()}")];
        Assert.True(
            approved.SequenceEqual(current),
            $"The public API of {library} has changed. To approve that, run PAXOS_REWRITE=1 dotnet test tests/System/Paxos.Packages.Tests, "
            + $"and commit {file}.\n"
            + string.Join('\n', difference));
    }
}
