using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.Storage;
using Paxos.Coordination;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>This build finds in the data directories and backups of earlier releases exactly what those releases read from them.</summary>
[Trait("Tier", "ci")]
[Trait("Gate", "compatibility")]
public sealed class StoredDataTests : IDisposable
{
    private const string Later = "later";
    private const string Outside = "outside";
    private const string OwnTable = "own-table";
    private const string LongId = "long-id";

    private static readonly string[] Stages = [SampleApp.InSnapshot, SampleApp.InJournal];

    // Commit ec831aa was not a release, and the fixtures of 2ca5c5a have the formats of 38da1c0 and e9e3bb9, except for one.
    private static readonly string[] OnlyAtNight = ["ec831aa", "38da1c0", "e9e3bb9"];

    private readonly TemporaryDirectory scratch = new();

    public static TheoryData<string> Directories => Fixtures("*.tar.gz", Releases.All.Except(OnlyAtNight));

    public static TheoryData<string> NightlyDirectories => Fixtures("*.tar.gz", OnlyAtNight);

    public static TheoryData<string> Backups => Fixtures("*.backup", Releases.All.Except(OnlyAtNight));

    public static TheoryData<string> NightlyBackups => Fixtures("*.backup", OnlyAtNight);

    private string Data => scratch["data"];

    private string OutsideFile => Path.Combine(Data, "outside.db");

    public void Dispose() => scratch.Dispose();

    [Theory]
    [MemberData(nameof(Directories))]
    // Only this release has left such a SQLite file without a write-ahead log.
    [InlineData("38da1c0/paxos.outside.tar.gz")]
    public async Task A_data_directory_of_a_release_opens_whole_and_takes_writes(string fixture)
    {
        await ExtractAsync(fixture);
        // The offline commands do not read a SQLite file that a connection string names.
        if (!File.Exists(OutsideFile))
        {
            var doctor = await CommandLineRun.Of("doctor", Data);
            Assert.True(doctor.ExitCode == 0, doctor.Output + doctor.Error);
        }
        await CheckAsync(fixture);
    }

    [Theory]
    [MemberData(nameof(NightlyDirectories))]
    [Trait("Tier", "nightly")]
    public Task A_data_directory_of_a_further_commit_opens_whole_too(string fixture) =>
        A_data_directory_of_a_release_opens_whole_and_takes_writes(fixture);

    [Theory]
    [InlineData("38da1c0")]
    [InlineData("e9e3bb9")]
    public async Task The_journal_ends_of_a_release_reveal_a_lost_record(string release)
    {
        await ExtractAsync($"{release}/paxos.{Outside}.tar.gz");
        SqliteFiles.With(OutsideFile, connection => SqliteFiles.Ask(
            connection, "DELETE FROM journal WHERE ordering = (SELECT MAX(ordering) FROM journal WHERE persistence_id LIKE '%/acceptor')"));

        var refused = await Assert.ThrowsAsync<NotAppliedException>(
            () => SampleApp.StartAsync(Data, $"paxos.protocol = paxos\n{SettingsOf(Outside)}", []));

        Assert.Matches("older copy: it lacks record [0-9]+ of .*/acceptor", refused.Message);
    }

    [Fact]
    public async Task The_file_own_table_of_a_release_leads_to_the_node_s_records()
    {
        await ExtractAsync($"e9e3bb9/paxos.{OwnTable}.tar.gz");
        var file = Path.Combine(Data, OwnTable);
        var settings = $"paxos.protocol = paxos\n{SettingsOf(OwnTable)}";
        Assert.True(File.Exists(file));
        var rows = SqliteFiles.With(OutsideFile, connection => SqliteFiles.Ask(connection, "SELECT COUNT(*) FROM paxos_journal_a"));
        Assert.NotEqual(0L, rows);

        File.Move(file, scratch[OwnTable]);
        var refused = await Assert.ThrowsAsync<NotAppliedException>(() => SampleApp.StartAsync(Data, settings, []));
        Assert.Contains("has lost records of this node", refused.Message);

        File.Move(scratch[OwnTable], file);
        await CheckAsync($"e9e3bb9/paxos.{OwnTable}.tar.gz");
    }

    [Fact]
    public async Task A_node_of_a_release_with_a_long_id_keeps_the_table_with_a_hash()
    {
        await ExtractAsync($"2ca5c5a/paxos.{LongId}.tar.gz");
        var table = Tables();
        Assert.Matches("^paxos_journal_[a-z_]{36}_[0-9a-f]{8}$", table);
        var last = LastRow();

        await (await SampleApp.StartAsync(Data, $"paxos.protocol = paxos\n{SettingsOf(LongId)}", [])).DisposeAsync();

        Assert.Equal(table, Tables());
        Assert.True(LastRow() > last, "The node has written nothing to its table.");

        string Tables() => (string)Ask("SELECT group_concat(name) FROM sqlite_master WHERE type = 'table' AND name LIKE '%journal%'");
        long LastRow() => (long)Ask($"SELECT MAX(ordering) FROM {table}");
        object Ask(string sql) => SqliteFiles.With(OutsideFile, connection => SqliteFiles.Ask(connection, sql))!;
    }

    [Theory]
    [InlineData("aca5d01/paxos.journal.tar.gz", "segments")]
    [InlineData("16777b7/raft.sqlite-journal.tar.gz", "segments")]
    [InlineData("16777b7/paxos.journal.tar.gz", "segments sqlite")]
    [InlineData("aab5db6/raft.segment-journal.tar.gz", "sqlite segments")]
    [InlineData("1b2f68b/paxos.segment-journal.tar.gz", "sqlite segments")]
    [InlineData("982eab7/raft.journal.tar.gz", "segments")]
    [InlineData("38da1c0/paxos.segment-journal.tar.gz", "sqlite")]
    public async Task A_data_directory_of_a_release_is_whole_after_its_logs_have_moved(string fixture, string targets)
    {
        await ExtractAsync(fixture);
        foreach (var target in targets.Split(' '))
        {
            var move = await CommandLineRun.Of("journal", "move", Data, "--to", target);
            Assert.True(move.ExitCode == 0 && move.Output.StartsWith("Moved", StringComparison.Ordinal), move.Output + move.Error);
            Assert.Equal(target == "segments", Directory.Exists(Path.Combine(Data, "segments")));
            var doctor = await CommandLineRun.Of("doctor", Data);
            Assert.True(doctor.ExitCode == 0 && doctor.Output.Contains($"logs in {target}", StringComparison.Ordinal), doctor.Output);
            Assert.Contains("nothing is damaged", doctor.Output);
        }
        await CheckAsync(fixture);
    }

    [Theory]
    [MemberData(nameof(Backups))]
    public async Task A_backup_of_a_release_is_restored_whole_and_takes_writes(string fixture)
    {
        var restore = await CommandLineRun.Of(
            "restore", Path.Combine(Releases.Folder, fixture), "--replace", "--id", "a", "--data", Data, "--grace", "0");
        Assert.True(restore.ExitCode == 0, restore.Output + restore.Error);
        await CheckAsync(fixture);
    }

    [Theory]
    [MemberData(nameof(NightlyBackups))]
    [Trait("Tier", "nightly")]
    public Task A_backup_of_a_further_commit_is_restored_whole_too(string fixture) =>
        A_backup_of_a_release_is_restored_whole_and_takes_writes(fixture);

    [Fact]
    public async Task The_assumed_settings_of_a_release_outlast_a_start_with_other_settings()
    {
        await ExtractAsync("982eab7/paxos.segment-journal.tar.gz");
        var file = Path.Combine(Data, "assumed-settings");
        var recorded = await File.ReadAllTextAsync(file);

        await CheckAsync("982eab7/paxos.segment-journal.tar.gz", "paxos.log.digest-interval = 7");

        Assert.Equal(recorded, await File.ReadAllTextAsync(file));
    }

    // The program of that release used Akka.Persistence.Sql by default.
    [Fact]
    public async Task The_program_opens_the_oldest_data_directory_with_its_default_journal()
    {
        await ExtractAsync("aca5d01/paxos.journal.tar.gz");
        var ports = FreePorts.Take(2);
        await using var node = new NodeProcess("node", "--id", "a", "--data", Data, "--members", $"a=127.0.0.1:{ports[0]}", "--http", $"127.0.0.1:{ports[1]}");
        var endpoint = $"http://127.0.0.1:{ports[1]}";

        foreach (var stage in Stages)
        {
            Assert.Equal("second", await ProcessCluster.RunAsync(endpoint, "get", $"{stage}/changed"));
            Assert.Contains($"välue of {stage}", await ProcessCluster.RunAsync(endpoint, "decide", $"{stage}/decided", "other"));
        }
        await ProcessCluster.RunAsync(endpoint, "set", Later, "written");
        Assert.Equal("written", await ProcessCluster.RunAsync(endpoint, "get", Later));
    }

    // The setting own-table stays off, because the file of that name decides for an existing node.
    private string SettingsOf(string journal) => journal switch
    {
        Outside or OwnTable => $"paxos.journal.connection-string = \"Data Source={HoconPath.Of(OutsideFile)}\"",
        LongId => $"{SettingsOf(OwnTable)}\npaxos.node = paxos-0-of-a-stateful-set-with-a-very-long-name-in-a-namespace",
        _ => $"paxos.journal-plugin = \"paxos.{journal}\"",
    };

    private async Task CheckAsync(string fixture, string moreSettings = "")
    {
        // RELEASE/PROTOCOL.JOURNAL.EXTENSION
        var name = Path.GetFileName(fixture).Split('.');
        var settings = $"paxos.protocol = {name[0]}\n{SettingsOf(name[1])}\n{moreSettings}";
        var expected = await File.ReadAllLinesAsync(Path.Combine(Releases.Folder, Path.GetDirectoryName(fixture)!, $"{name[0]}.{name[1]}.txt"));
        var hasLeases = expected.Any(line => line.StartsWith("lease ", StringComparison.Ordinal));
        var hasTransactions = expected.Any(line => line.StartsWith("transaction ", StringComparison.Ordinal));
        var hasRules9 = expected.Any(line => line.StartsWith("long transaction ", StringComparison.Ordinal));
        var hasRules11 = expected.Any(line => line.StartsWith("machine version ", StringComparison.Ordinal));

        List<string> later;
        await using (var app = await SampleApp.StartAsync(Data, settings, AllKinds()))
        {
            var found = await app.ReadAsync(Stages);
            if (name[^1] == "backup")
                expected = WithoutSessions(expected, found);
            Assert.Equal(expected, found);
            await app.WriteAsync(Later);
            later = await app.ReadAsync(Later);
            var old = (await app.Paxos.Registers.RangeAsync($"{SampleApp.InJournal}/")).Items.Max(item => item.Version);
            Assert.True((await app.Paxos.Registers.ReadAsync($"{Later}/changed"))!.Version > old, "A new write has an old version.");
            await Eventually.HoldsAsync(
                () => Task.FromResult(app.Paxos.DecisionBoard is { IsMigrating: false, Known.Marked: > 0 }),
                () => "the decisions do not migrate");
        }

        await using var restarted = await SampleApp.StartAsync(Data, settings, AllKinds());
        Assert.Equal([.. expected, .. later], await restarted.ReadAsync([.. Stages, Later]));
        await RegistersExpireOnTimeAsync(restarted);
        if (hasTransactions)
            await SessionsEndOnTimeAsync(restarted);
        if (hasLeases)
            await LeasesPassOnAsync(restarted);

        ISampleData[] AllKinds() =>
        [
            new SampleRegisters(), new SampleDecisions(), new SampleMachine(),
            .. hasLeases ? (ISampleData[])[new SampleLeases(), new SampleUsers(), new SampleTree()] : [],
            .. hasTransactions ? (ISampleData[])[new SampleTransactions()] : [],
            .. hasRules9 ? (ISampleData[])[new SampleRules9()] : [],
            .. hasRules11 ? (ISampleData[])[new SampleRules11()] : [],
        ];
    }

    // A restore ends all sessions. That deletes the ephemeral child of each stage, and changes cversion, numChildren and pzxid in its stat.
    private static string[] WithoutSessions(string[] lines, List<string> found)
    {
        return [.. lines.Where(line => !line.Contains("/ephemeral:", StringComparison.Ordinal)).Select(AfterRestore)];

        string AfterRestore(string line)
        {
            if (Stages.Select(stage => $"znode /{stage}:").FirstOrDefault(start => line.StartsWith(start, StringComparison.Ordinal)) is not { } parent)
                return line;
            var pzxid = found.Single(each => each.StartsWith(parent, StringComparison.Ordinal))[^16..];
            Assert.True(Hex(pzxid) > Hex(line[^16..]), $"pzxid went from {line[^16..]} to {pzxid}.");
            return $"{line[..^64]}{Hex(line[^64..^56]) + 1:X8}{line[^56..^24]}{Hex(line[^24..^16]) - 1:X8}{pzxid}";
        }

        static long Hex(string digits) => Convert.ToInt64(digits, 16);
    }

    // The log's time continues where the fixture ended, whatever the date is.
    private static async Task RegistersExpireOnTimeAsync(SampleApp app)
    {
        var registers = app.Paxos.Registers;
        app.Clock.Advance(SampleRegisters.Ttl * 0.9);
        Assert.Equal(Stages.Length, await ExpiringAsync());
        app.Clock.Advance(SampleRegisters.Ttl * 0.2);
        await Eventually.HoldsAsync(async () => await ExpiringAsync() == 0, () => "A register has lost its time to live.");

        async Task<int> ExpiringAsync()
        {
            // A write takes the time to the state machine.
            await registers.WriteAsync("time", Array.Empty<byte>());
            RegisterItem?[] found = await Task.WhenAll(Stages.Select(stage => registers.ReadAsync($"{stage}/expiring")));
            return found.Count(item => item is not null);
        }
    }

    // The registers' time to live has passed before, and is shorter than the sessions' timeout.
    private static async Task SessionsEndOnTimeAsync(SampleApp app)
    {
        Assert.Equal(2 * Stages.Length, await OwnedAsync());
        app.Clock.Advance(SampleTransactions.SessionTimeout - SampleRegisters.Ttl);
        await Eventually.HoldsAsync(async () => await OwnedAsync() == 0, () => "A register has lost its session.");

        async Task<int> OwnedAsync()
        {
            await app.Paxos.Registers.WriteAsync("time", Array.Empty<byte>());
            var pages = await Task.WhenAll(Stages.Select(stage => app.Paxos.Registers.RangeAsync(SampleTransactions.Owned(stage))));
            return pages.Sum(page => page.Items.Count);
        }
    }

    private static async Task LeasesPassOnAsync(SampleApp app)
    {
        var elections = Stages.Select(stage => app.Paxos.Election(stage, SampleLeases.Options)).ToList();
        var holders = await Task.WhenAll(elections.Select(election => election.GetLeaderAsync()));
        app.Clock.Advance(SampleLeases.Options.Timeout);
        foreach (var (election, holder) in elections.Zip(holders))
        {
            await using var next = await election.CampaignAsync("next").WaitAsync(Eventually.Bound);
            Assert.True(next.Token > holder!.Token, $"The fencing token went from {holder.Token} to {next.Token}.");
        }
    }

    private Task ExtractAsync(string fixture) => Releases.ExtractAsync(fixture, scratch.Path);

    private static TheoryData<string> Fixtures(string pattern, IEnumerable<string> releases) =>
    [
        .. from release in releases
           from file in Directory.GetFiles(Path.Combine(Releases.Folder, release), pattern)
           select $"{release}/{Path.GetFileName(file)}",
    ];
}
