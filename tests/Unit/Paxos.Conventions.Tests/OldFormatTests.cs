using System.Text.RegularExpressions;

namespace Paxos.Conventions.Tests;

/// <summary>A node runs one format. Only the migrations, the replay and the reader of each file know the older ones.</summary>
public sealed class OldFormatTests
{
    private const string Migrations = "Paxos.Actors/Migrations/";
    private const string Replay = "Paxos.Protocol/Log/Replica/";

    // It decodes the configurations in old entries.
    private const string Configuration = "Paxos.Protocol/Configuration.cs";

    // The scenarios write old data, in order to test the migrations and the replay.
    private static readonly Dictionary<string, string> Code = Directory
        .EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
        .Select(file => (Name: Path.GetRelativePath(Path.Combine(Repository.Root, "src"), file).Replace('\\', '/'), File: file))
        .Where(each => !each.Name.Split('/').Any(part => part is "bin" or "obj" or "Paxos.Scenarios"))
        .ToDictionary(each => each.Name, each => Regex.Replace(File.ReadAllText(each.File), "//.*", ""));

    /// <summary>Each row has a sign of an old format, code that shows it, and the folders and files that may have it.</summary>
    public static TheoryData<string, string, string[]> Signs => new()
    {
        {
            // These two provide the settings with which old entries replay.
            @"\bEntryRules\b",
            "new EntryRules(rules).StateHasQuota",
            [Replay, "Paxos.Actors/Storage/DataDirectory/AssumedSettingsFile.cs", "Paxos.Actors/NewCluster.cs"]
        },
        { @"\b\w*[rR]ules(\.Number)?\s*(is |:)?\s*[<>]=?\s*[1-9]", "if (board.Rules >= 5)", [] },
        { @"\bconst \w+ \w*Rules\w* =", "const ulong FirstRulesWithSegments = 5;", [Replay, Configuration] },
        { @"\b(OldIds|OldRecordReader|OldRecords)\b", "OldIds.WithName(id, name)", [Migrations] },
        { @"\b(InstanceNamed|ImportEnded)\b", "Write(new InstanceNamed(name))", [Migrations, "Paxos.Actors/Wire/"] },
        { @"Format2\b", "tables.HasFormat2", ["Paxos.Actors/Storage/Chosen/"] },
        { @"\.UseStore\(", "current.UseStore()", [Migrations] },
        {
            // The field is stored and sent, and the gate keeps the node from voting without it. No other code may have two ways.
            @"(?<!IdentityFile)\.HasStore\b",
            "if (group.Configuration.HasStore)",
            [
                Migrations, "Paxos.Actors/Wire/", Configuration, "Paxos.Protocol/SingleDecree/Epochs.cs",
                "Paxos.Protocol/SingleDecree/VoteGate.cs", "Paxos.Actors/SingleDecree/EpochsActor.cs",
                "Paxos.Actors/SingleDecree/DecisionRouter.cs", "Paxos.Actors/SingleDecree/RoleSupervisor.cs",
                "Paxos.Actors/Storage/DataDirectory/",
            ]
        },
    };

    [Theory]
    [MemberData(nameof(Signs))]
    public void An_old_format_appears_only_in_its_places(string sign, string example, string[] places)
    {
        Assert.Matches(sign, example);
        var found = Code.Where(file => Regex.IsMatch(file.Value, sign)).Select(file => file.Key).ToList();
        var strays = found.Where(file => !places.Any(place => file.StartsWith(place, StringComparison.Ordinal))).ToList();
        Assert.True(strays.Count == 0, $"Code such as '{example}' belongs in {Migrations} or {Replay}: {string.Join(", ", strays)}");
        Assert.Equal(places.Length > 0, found.Count > 0);
    }
}
