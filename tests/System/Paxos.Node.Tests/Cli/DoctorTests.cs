using System.Text.Json;
using Paxos.Actors;
using Paxos.Actors.Offline;
using Paxos.Actors.Platforms;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.Node.Tests.Cli;

public sealed class DoctorTests : IDisposable
{
    private readonly TemporaryDirectory parent = new();

    private string Data => parent["data"];

    public void Dispose() => parent.Dispose();

    [Fact]
    public async Task The_doctor_says_whose_a_directory_is_and_what_is_damaged()
    {
        await FormAsync();

        var healthy = await CommandLineRun.Of("doctor", Data);
        Assert.True(healthy.ExitCode == 0, healthy.Output + healthy.Error);
        Assert.Contains("belongs to node a of cluster shop", healthy.Output);
        Assert.Contains("Decisions    1", healthy.Output);
        Assert.Contains("nothing is damaged", healthy.Output);

        await File.WriteAllTextAsync(Path.Combine(Data, "identity"), "");
        var damaged = await CommandLineRun.Of("doctor", Data, "--json");
        Assert.Equal(1, damaged.ExitCode);
        var report = JsonElement.Parse(damaged.Output);
        Assert.Equal("shop", report.GetProperty("cluster").GetString());
        Assert.Equal("raft", report.GetProperty("groups")[0].GetProperty("protocol").GetString());
        Assert.Contains("identity is missing or damaged", report.GetProperty("problems")[0].GetProperty("problem").GetString());
    }

    [Fact]
    public async Task The_doctor_explains_each_mark_and_each_kept_state_but_they_are_no_damage()
    {
        await FormAsync();
        Assert.DoesNotContain("Notices", await SucceedAsync("doctor", Data));
        (string Name, string Content, string Meaning, string Remedy)[] files =
        [
            ("old-7.snapshot.differs", "", "other results or another hash than", "Replicas that differ"),
            ("stock-eu-8.snapshot.differs", "torn", "other results than .* slot 8.* cannot be read", "Replicas that differ"),
            ("stock-eu-8.snapshot.results-differ", "", "group stock-eu had different results", "Replicas that differ"),
            ("stock-9.snapshot.hash-differs", "", "group stock had different hashes", "Replicas that differ"),
            ("stock-5.snapshot.aside", "torn", "slot 5 .* was replaced.* cannot be read", "A state that was kept aside"),
            ("stock-4.snapshot.kept", "torn", "slot 4 .* another hash.* cannot be read", "A snapshot that changes the state"),
        ];
        var snapshots = Directory.CreateDirectory(Path.Combine(Data, "snapshots")).FullName;
        foreach (var file in files)
            await File.WriteAllTextAsync(Path.Combine(snapshots, file.Name), file.Content);
        var replaced = Directory.CreateDirectory(Path.Combine(Data, "replaced-1")).FullName;

        var text = await SucceedAsync("doctor", Data);
        using var json = JsonDocument.Parse(await SucceedAsync("doctor", Data, "--json"));

        var notices = json.RootElement.GetProperty("notices").EnumerateArray().ToDictionary(each => each.GetProperty("path").GetString()!);
        Assert.Equal(files.Length + 1, notices.Count);
        Assert.Contains($"- {replaced} keeps the data", text);
        Assert.All(files, file =>
        {
            var path = Path.Combine(snapshots, file.Name);
            Assert.Contains($"- {path} ", text);
            Assert.Matches(file.Meaning, notices[path].GetProperty("notice").GetString());
            Assert.Contains(file.Remedy, notices[path].GetProperty("wayOut").GetString());
        });
        await MoveAndRecoverAsync();
    }

    [Fact]
    public async Task The_offline_commands_accept_the_test_writes_of_every_role()
    {
        await FormAsync();
        var member = JournalMove.OwnerOf(Data).Member;
        var file = Path.Combine(Data, DataDirectory.JournalName);
        await SucceedAsync("journal", "move", Data, "--to", "sqlite");
        using (var table = JournalTable.Open(SqliteFiles.ConnectionString(file), mayInitialize: false))
        {
            foreach (var role in (string[])[RoleNames.Formation, RoleNames.Roster, RoleNames.WriteTest])
                Append(table, PersistenceId.Of("shop", "_", member, role));
            foreach (var role in (string[])[RoleNames.Epochs, RoleNames.Proposer, RoleNames.Acceptor, RoleNames.Learner])
                Append(table, PersistenceId.Of("shop", GroupId.Default.ToString(), member, role));
        }

        Assert.Contains("Decisions    1", await SucceedAsync("doctor", Data));
        await MoveAndRecoverAsync();

        static void Append(JournalTable table, string id)
        {
            var stored = EventFormat.Encode(id, new JournalKept(1));
            var (number, manifest) = (table.HighestSequenceNumber(id) + 1, PaxosSerializer.EventPrefix + stored.Manifest);
            table.Insert(new JournalRow(id, number, stored.Bytes, manifest, PaxosSerializer.Id, Created: 0, Tags: "", Writer: ""));
        }
    }

    [Fact]
    public async Task What_is_no_data_directory_is_refused()
    {
        Assert.Equal(2, (await CommandLineRun.Of("doctor", Data)).ExitCode);
        Directory.CreateDirectory(Data);
        foreach (var command in (string[][])[["doctor", Data], ["recover", Data, "--replace", "--data", parent["new"]]])
        {
            var run = await CommandLineRun.Of(command);
            Assert.Equal(1, run.ExitCode);
            Assert.Contains("is not the data directory of a node", run.Error);
        }
        Assert.Empty(Directory.EnumerateFileSystemEntries(Data));
        Assert.Single(new DirectoryInfo(parent.Path).EnumerateFileSystemInfos());
    }

    private static async Task<string> SucceedAsync(params string[] command)
    {
        var run = await CommandLineRun.Of(command);
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        return run.Output;
    }

    private async Task FormAsync()
    {
        var succession = new RestoreOptions().After(default, TimeProvider.System);
        var start = new ClusterStart("shop", new NodeId("a"), "raft", RegisterGroups: 1, succession, Old: null);
        await NewCluster.FormAsync(Platform.Real, Data, start, [("shape", "square")], CancellationToken.None);
    }

    private async Task MoveAndRecoverAsync()
    {
        foreach (var target in (string[])["segments", "sqlite"])
        {
            await SucceedAsync("journal", "move", Data, "--to", target);
            await SucceedAsync("doctor", Data);
        }
        await SucceedAsync("recover", Data, "--replace", "--data", parent["new"], "--grace", "0");
        Assert.Contains("Decisions    1", await SucceedAsync("doctor", parent["new"]));
    }
}
