// record.sh compiles this program with an earlier release, and README.md describes the states. RULES is defined if the release has log
// rules and Raft, RULES11 if it has those rules, and MARIADB if it supports that database.
using System.Text;
using Paxos.Node.Tests.Compatibility;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;
using static Paxos.Node.Tests.Compatibility.SampleCluster;

if (args is not [var fixture, var folder] || fixture.Split('.') is not [var state, var protocol, var journal])
    throw new ArgumentException("A cluster's name is STATE.PROTOCOL.JOURNAL. See tests/System/Compatibility/README.md.");

// The stages of a, b and c, in the words of RecordedJournals.StageAsync.
var isImport = state is "importing" or "sealed" or "switched";
string[] stages = state switch
{
    "steady" => ["opened", "opened", "opened"],
    "replacing" => ["opened sealed opened", "opened sealed", ""],
    "replaced" => ["opened sealed opened sealed opened", "opened sealed sealed", "sealed sealed opened"],
    "importing" => ["opened copied", "opened copied", "opened"],
    "sealed" => ["opened sealed copied imported", "opened sealed copied", "opened"],
    "switched" => ["opened sealed opened copied imported", "opened sealed copied imported", "opened"],
    _ => throw new ArgumentException($"There is no state '{state}'. See tests/System/Compatibility/README.md."),
};
var sample = new SampleCluster(
[
    new SampleRegisters(), new SampleDecisions(), new SampleMachine(),
#if RULES11
    .. isImport ? [] : (ISampleData[])[new SampleRules11()],
#endif
]);
var settings = $$"""
    akka { loglevel = ERROR, stdout-loglevel = ERROR }
    paxos {
      protocol = {{protocol}}
      operation-timeout = 2m
      # A busy machine must not cause an election.
      hearing.patience = 50
      # The fixture is small, but has snapshots, several pages of decisions, and several segments.
      log { snapshot-every-slots = 5, snapshot-soonest-slots = 1, retain-slots = 2, retain-bytes = 1 }
      decisions.page-names = 4
      segment-journal.segment-bytes = 4096
    }
    """;
var firstRules = isImport ? "paxos.log.newest-rules = 7" : "";

var cluster = await PaxosCluster.StartAsync(nodes: 3, settings, sample.Setup, patience: TimeSpan.FromMinutes(2));
await using var journals = await RecordedJournals.StartAsync(journal, cluster.DirectoryOf);
// The oldest kit cannot give each node its own settings at the first start, so the nodes begin again with empty directories.
await CrashAllAsync();
var traffic = new RecordedTraffic(cluster.Network);
foreach (var node in Nodes)
    await WipeAndStartAsync(node, $"paxos.bootstrap = on\npaxos.join = off\n{firstRules}");
await LetALeadAsync();

await sample.WriteAsync(cluster["a"], Recorded);
Directory.CreateDirectory(folder);
var lines = await sample.ReadAsync(cluster["b"], Recorded);
File.WriteAllLines(Path.Combine(folder, Lines), lines);
await cluster.AllAppliedAsync();
await DecideAllAsync();

if (state is "replacing" or "replaced")
    await BeginReplacementAsync();
else if (isImport)
    await BeginImportAsync();
await UntilStagesAsync();

var write = cluster["a"].Registers.WriteAsync(UnlearnedRegister, Encoding.UTF8.GetBytes(ValueOf(UnlearnedRegister)));
string[] holders = state is "steady" or "replaced" ? Nodes : ["a", "b"];
await cluster.UntilAsync(() => holders[1..].All(traffic.HasAcceptedWrite), "the followers have accepted the last write");
Assert.False(write.IsCompleted);
Assert.All(Nodes, node => Assert.True(cluster[node].Status.Groups[0].Chosen < traffic.SlotOfWrite, $"{node} has learned the last write."));
if (state == "replacing")
    Assert.All(holders, node => Assert.Equal(["a", "b"], VotersOn(node)));
await CrashAllAsync();

await journals.AllowEndOfImportAsync("b");
Assert.Equal(stages, await StagesAsync());
Assert.Equal(["b", "c"], traffic.AcceptorsOf(Unlearned));
Assert.Equal(["b"], traffic.AcceptorsOf(Minority));
Assert.False(traffic.IsLearned(Unlearned) || traffic.IsLearned(Minority), "A proposer has learned the value.");
#if RULES
Assert.True(traffic.HasProposedRules(Paxos.Protocol.Log.LogRules.Newest), "The log lacks the newest rules of the release.");
#endif
// Pooled connections of Akka.Persistence.Sql keep the write-ahead logs, which would make the fixture ten times as large.
Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
foreach (var node in Nodes)
{
    Folders.Copy(cluster.DirectoryOf(node), Path.Combine(folder, node));
    await journals.DumpAsync(node, Path.Combine(folder, $"{node}.sql"));
    Assert.Equal(holders.Contains(node), HoldsLastWrite(node));
}

// The release itself must find in the fixture what the tests expect.
traffic.Heal();
foreach (var node in Nodes)
    cluster.Start(node, journals.SettingsOf(node));
await cluster.UntilAsync(() => Nodes.All(node => cluster[node].Status.IsReady && VotersOn(node).Length == 3), "all nodes vote");
await sample.AssertWholeAsync(Nodes.Select(node => cluster[node]), lines);
await cluster.DisposeAsync();

async Task DecideAllAsync()
{
    traffic.Lose(envelope => envelope is { Name: Missed } && envelope.To.Id == new NodeId("c"));
    traffic.Lose(envelope => envelope is { Name: Untold, Message: Chosen });
    foreach (var name in (string[])[.. Learned, Missed, Untold])
        Assert.Equal(ValueOf(name), await cluster["a"].DecideAsync(name, ValueOf(name)));
    foreach (var (name, acceptors) in ((string, string[])[])[(Unlearned, ["b", "c"]), (Minority, ["b"])])
    {
        traffic.LetOnlyAccept(name, acceptors);
        _ = cluster["a"].DecideAsync(name, ValueOf(name));
        await cluster.UntilAsync(() => traffic.AcceptorsOf(name).SequenceEqual(acceptors), $"{name} is accepted");
    }
}

// Node c loses its disk, and the voters change from a, b and c to a and b. Node b never gets the last page of a.
async Task BeginReplacementAsync()
{
    traffic.Lose(envelope => envelope.Message is Copies { IsLast: true } && envelope.To.Id == new NodeId("b"));
    await cluster.CrashAsync("c");
    if (state == "replacing")
    {
        // A learner that catches up gets a vote.
        traffic.LoseLogOf("c");
        traffic.Lose(envelope => envelope.Message is Copy && envelope.To.Id == new NodeId("c"));
    }
    await WipeAndStartAsync("c", "");
    Task? change = null;
    await cluster.UntilAsync(
        () =>
        {
            // Node a refuses the change until it has heard the new c.
            if (change is null or { IsFaulted: true })
                change = cluster["a"].Members.ReplaceAsync(new("c"));
            return cluster["a"].Status.Groups[0].Epoch > Configuration.FirstEpoch;
        },
        "the old c has lost its vote");
}

// Node c offers the newest rules last, and never gets the entry that raises them. The switch waits for c as long as c is heard.
async Task BeginImportAsync()
{
    await Task.WhenAll(cluster.CrashAsync("a"), cluster.CrashAsync("b"));
    if (state == "sealed")
        await journals.FailEndOfImportAsync("b");
    cluster.Start("a", journals.SettingsOf("a"));
    cluster.Start("b", journals.SettingsOf("b"));
    await LetALeadAsync();
    await cluster.CrashAsync("c");
    traffic.LoseLogOf("c");
    cluster.Start("c", journals.SettingsOf("c"));
    await cluster.UntilAsync(
        async () => await StagesAsync() is ["opened copied", "opened copied", "opened"], "a and b have copied decisions to their stores");
    if (state == "importing")
        return;
    traffic.Lose(envelope => envelope.Message is Copies && envelope.To.Id == new NodeId("b"));
    traffic.Lose(envelope => envelope.From.Id == new NodeId("c") || envelope.To.Id == new NodeId("c"));
}

async Task WipeAndStartAsync(string node, string more)
{
    await journals.CreateAsync(node);
    await cluster.RestartAsync(node, withJournal: false, $"{journals.SettingsOf(node)}\n{more}");
}

async Task LetALeadAsync()
{
    await cluster.ReadyAsync();
    await cluster["a"].Members.TransferLeadershipAsync(new("a"));
    Assert.Equal("a", await cluster.LeaderAsync());
}

async Task UntilStagesAsync()
{
    string[] found = [];
    await Paxos.Node.Tests.Processes.Eventually.HoldsAsync(
        async () => (found = await StagesAsync()).SequenceEqual(stages),
        () => $"The stages are '{string.Join("', '", found)}', and not '{string.Join("', '", stages)}'.\n{cluster}");
}

Task<string[]> StagesAsync() => Task.WhenAll(Nodes.Select(node => journals.StageAsync(node, isImport)));

Task CrashAllAsync() => Task.WhenAll(cluster.Up.Select(cluster.CrashAsync).ToList());

string[] VotersOn(string node) => [.. cluster[node].Status.Groups[0].Voters.Select(voter => voter.Id.ToString())];

bool HoldsLastWrite(string node)
{
    var value = Encoding.UTF8.GetBytes(ValueOf(UnlearnedRegister));
    var dump = Path.Combine(folder, $"{node}.sql");
    return File.Exists(dump)
        ? File.ReadAllText(dump).Contains(Convert.ToHexString(value), StringComparison.OrdinalIgnoreCase)
        : Directory.GetFiles(Path.Combine(folder, node), "*", SearchOption.AllDirectories)
            .Any(file => File.ReadAllBytes(file).AsSpan().IndexOf(value) >= 0);
}
