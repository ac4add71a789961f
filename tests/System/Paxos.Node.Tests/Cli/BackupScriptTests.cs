using System.Diagnostics;
using System.IO.Compression;
using Paxos.Node.Http;
using Paxos.Node.Tests.Compatibility;
using Paxos.Node.Tests.Http;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Cli;

/// <summary>Backups in pipes and under fixed names. The nodes are stand-ins, which send a backup of a release.</summary>
public sealed class BackupScriptTests : IAsyncLifetime, IDisposable
{
    // Each script begins in a directory with the backup "whole", the file "old", and the empty TMPDIR "tmp".
    private const string Prelude = """
        set -eo pipefail
        exits() { local code=0; "${@:2}" || code=$?; [[ $code == "$1" ]]; }
        backup() { paxos backup --endpoints "$GOOD" "$@"; }
        restore() { paxos restore --replace --grace 1s --id a --data data "$@"; }
        stall() { paxos backup --endpoints "$STALLING" "$@" & stalled=$!; until [[ -e ../stalled ]]; do sleep 0.05; done; }
        clog() {
          mkfifo pipe; exec 3<> pipe
          if [[ $1 == both ]]; then paxos backup - --endpoints "$GOOD" > pipe 2>&1 & else paxos backup - --endpoints "$GOOD" > pipe & fi
          stalled=$!; read -rn 1 <&3
        }
        unblock() { perl -MFcntl -e "fcntl($1, F_SETFL, O_NONBLOCK) or die"; }
        bloat() { python3 -c 'import zipfile as z; f = z.ZipFile("whole", "a"); [f.writestr(str(n), "") for n in range(200000)]'; }
        owner() { ls -n "$1" | awk '{ print $3, $4 }'; }
        drafts() { find . -name '*.part' "$@" | wc -l; }
        trap 'kill -9 $(jobs -p) 2>/dev/null || true' EXIT

        """;

    private static readonly byte[] Released = File.ReadAllBytes(Path.Combine(Releases.Folder, "e9e3bb9", "paxos.sqlite-journal.backup"));

    // Larger than the buffer of a pipe.
    private static readonly byte[] Whole = Padded(Released, 300_000);

    private readonly TemporaryDirectory directory = new();
    private readonly List<HttpServer> servers = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var server in servers)
            await server.DisposeAsync();
    }

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task The_standard_output_has_one_whole_backup_although_the_first_node_breaks_off()
    {
        var calls = 0;
        Task CopyAsync(Stream stream, CancellationToken ct) =>
            Interlocked.Increment(ref calls) == 1 ? BreakOffAsync(stream, ct) : SendAsync(stream, ct);
        var endpoints = $"{await ServeAsync(CopyAsync)},{await ServeAsync(CopyAsync)}";
        using var output = new MemoryStream();

        var run = await CommandLineRun.Of(process => process with { OpenOutput = () => output }, "backup", "-", "--endpoints", endpoints);

        Assert.Equal((0, "", 2), (run.ExitCode, run.Output, calls));
        Assert.Equal(Whole, output.ToArray());
        Assert.StartsWith($"standard output: {Whole.Length} bytes with", run.Error);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_old_file_is_kept_if_it_has_a_group_that_the_new_backup_lacks(bool hasOldMore)
    {
        var withSum = Actors.PaxosSetup.Empty.WithMachine("sum", () => new Sum());
        var (less, more) = (await BackupOfAsync(Actors.PaxosSetup.Empty), await BackupOfAsync(withSum));
        var (old, fresh) = hasOldMore ? (more, less) : (less, more);
        await File.WriteAllBytesAsync(directory["old"], old);
        var endpoint = await ServeAsync((stream, ct) => stream.WriteAsync(fresh, ct).AsTask());

        var run = await CommandLineRun.Of("backup", directory["old"], "--overwrite", "--endpoints", endpoint);

        Assert.Equal((hasOldMore ? 1 : 0, hasOldMore), (run.ExitCode, run.Error.Contains("data of sum", StringComparison.Ordinal)));
        Assert.Equal(more, await File.ReadAllBytesAsync(directory["old"]));

        static async Task<byte[]> BackupOfAsync(Actors.PaxosSetup setup)
        {
            using var copy = new MemoryStream();
            await VirtualTime.RunAsync(async () =>
            {
                await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, setup: setup);
                copy.SetLength(0);
                await cluster["a"].BackupAsync(copy);
            });
            return copy.ToArray();
        }
    }

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData("backup", "-")]
    [InlineData("restore", "-", "--replace", "--id", "a", "--data", "no-such-folder")]
    public async Task A_terminal_is_refused(params string[] words)
    {
        var run = await CommandLineRun.Of(process => process with { IsInputTerminal = true, IsOutputTerminal = true }, words);
        Assert.Equal(2, run.ExitCode);
        Assert.Contains("is a terminal", run.Error);
    }

    [Theory]
    [InlineData("contents.txt", "its contents.txt is too large")]
    [InlineData("photo.jpg", "no backup of paxos")]
    public async Task An_archive_with_a_huge_entry_gets_a_short_refusal(string name, string expected)
    {
        using var input = new MemoryStream();
        using (var archive = new ZipArchive(input, ZipArchiveMode.Create, leaveOpen: true))
        {
            using var entry = archive.CreateEntry(name).Open();
            entry.Write(new byte[2_000_000]);
        }

        var run = await CommandLineRun.Of(
            process => process with { OpenInput = () => new MemoryStream(input.ToArray()) },
            ["restore", "-", "--replace", "--id", "a", "--data", directory["data"]]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains(expected, run.Error);
        Assert.False(Path.Exists(directory["data"]));
    }

    [Fact]
    [Trait("Tier", "nightly")]
    public async Task An_input_that_is_cut_off_anywhere_is_not_restored()
    {
        for (var length = 0; length < Released.Length; length += length < 30 || length > Released.Length - 500 ? 1 : 37)
        {
            var run = await CommandLineRun.Of(
                process => process with { OpenInput = () => new MemoryStream(Released, 0, length) },
                ["restore", "-", "--replace", "--id", "a", "--data", directory["data"]]);
            Assert.Equal(1, run.ExitCode);
            Assert.Contains(length == 0 ? "it is empty" : "it is cut off", run.Error);
            Assert.False(Path.Exists(directory["data"]));
        }
    }

    [UnixTheory]
    [Trait("Tier", "nightly")]
    [InlineData("backup - | gzip > z; gunzip < z | cmp - whole; gunzip < z | restore -; test -e data/identity", "standard output: ")]
    [InlineData("{ printf x; backup -; printf y; } > f; cmp f <(printf x; cat whole; printf y)", "bytes with")]
    [InlineData("backup - --json 2> report | cmp - whole; [[ $(head -c 1 report) == '{' ]]; cat report", "\"bytes\"")]
    [InlineData("exits 141 backup - | head -c 10 > f", "closed the pipe")]
    [InlineData("exits 1 paxos backup - --endpoints $BREAKING > f; test ! -s f", "broke off")]
    [InlineData("TMPDIR=missing exits 2 backup - > f", "Set TMPDIR")]
    [InlineData("exits 1 backup - 1< old", "the standard output is incomplete")]
    [InlineData("backup ./-; cmp ./- whole; exits 1 restore - < old; restore ./-", "on the standard input cannot be used")]
    // .NET itself does not start with a closed standard input, so the message and the exit code are not ours.
    [InlineData("restore - <&- || echo refused; test ! -e data", "refused")]
    [InlineData("exits 3 backup new < old >&-; cmp new whole", "the standard output is closed")]
    [InlineData("exits 3 backup new <> f >&-; cmp new whole; test ! -s f", "the standard output is closed")]
    [InlineData("exits 3 backup new 1< old; cmp new whole", "Bad file descriptor")]
    [InlineData("exits 2 backup - >&-", "the standard output is closed")]
    [InlineData("exits 1 restore - < <(yes); test ! -e data", "no backup of paxos")]
    [InlineData("exits 1 restore <(head -c 30 whole; yes); test ! -e data", "no backup of paxos")]
    [InlineData("{ unblock STDOUT; backup -; } | cmp - whole", "bytes with")]
    [InlineData("backup - | { unblock STDIN; restore -; }", "data has the state")]
    [InlineData("bloat; DOTNET_GCHeapHardLimit=1000000 exits 1 restore whole; test ! -e data", "needs more memory than the 16 MiB")]
    [InlineData("clog 2> log; kill $stalled; exits 1 wait $stalled; cat log", "interrupted")]
    [InlineData("clog both; kill $stalled; exits 1 wait $stalled; echo ended", "ended")]
    [InlineData("chown 1:2 old || :; was=$(owner old); backup old --overwrite; [[ $(owner old) == \"$was\" ]]", "old: ")]
    [InlineData("chmod 1777 .; chown 1 old || :; backup old --overwrite; test -O old", "old: ")]
    [InlineData("restore - < whole", "data has the state")]
    [InlineData("restore <(cat whole)", "data has the state")]
    [InlineData("exits 2 backup old; grep -x old old", "--overwrite")]
    [InlineData("backup new --overwrite; cmp new whole", "new: ")]
    [InlineData(": > f; chmod 644 f; backup f --overwrite; cmp f whole; find f -perm 600 | grep f", "f: ")]
    [InlineData("exits 1 paxos backup old --overwrite --endpoints $BREAKING; grep -x old old", "broke off")]
    [InlineData("ln -s old link; backup link --overwrite; test -L link; cmp old whole", "link: ")]
    [InlineData("ln -s new link; backup link --overwrite; test -L link; cmp new whole", "link: ")]
    [InlineData("exits 2 backup tmp --overwrite", "is a directory")]
    [InlineData("mkfifo f; exits 2 backup f --overwrite; test -p f", "no regular file")]
    [InlineData("ln -s /dev/fd/1 f; exits 2 backup f --overwrite | cat; test -L f", "no regular file")]
    [InlineData("stall old --overwrite; backup old --overwrite; (($(drafts) == 1)); kill $stalled; exits 1 wait $stalled", "old: ")]
    [InlineData("stall old --overwrite; kill -9 $stalled; ! wait $stalled; (($(drafts -perm 600) == 1)); backup old --overwrite", "old: ")]
    [InlineData("stall - > f; kill -9 $stalled; exits 137 wait $stalled; test ! -s f; echo killed", "killed")]
    [InlineData("exits 2 paxos doctor whole", "To check a backup")]
    public async Task A_script_gets_a_whole_backup_or_a_failure_and_leaves_no_copy(string script, string expected)
    {
        var folder = Directory.CreateDirectory(directory["script"]);
        var temporary = folder.CreateSubdirectory("tmp");
        await File.WriteAllBytesAsync(Path.Combine(folder.FullName, "whole"), Whole);
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "old"), "old\n");
        var start = new ProcessStartInfo("bash", ["-c", $"exec 2>&1; {Prelude}{script}"])
        {
            WorkingDirectory = folder.FullName,
            RedirectStandardOutput = true,
            Environment =
            {
                ["PATH"] = $"{AppContext.BaseDirectory}:{Environment.GetEnvironmentVariable("PATH")}",
                ["TMPDIR"] = temporary.FullName,
                // The runtime's sockets would stay in TMPDIR after a kill.
                ["DOTNET_EnableDiagnostics"] = "0",
                ["GOOD"] = await ServeAsync(SendAsync),
                ["BREAKING"] = await ServeAsync(BreakOffAsync),
                ["STALLING"] = await ServeAsync(StallAsync),
            },
        };

        using var bash = Process.Start(start)!;
        try
        {
            var said = await bash.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(3));
            await bash.WaitForExitAsync();
            Assert.True(bash.ExitCode == 0, said);
            Assert.Contains(expected, said);
        }
        finally
        {
            bash.Kill(entireProcessTree: true);
        }
        Assert.Empty(temporary.EnumerateFileSystemInfos());
        Assert.Empty(folder.EnumerateFiles("*.part"));
    }

    private static Task SendAsync(Stream stream, CancellationToken ct) => stream.WriteAsync(Whole, ct).AsTask();

    // Sends more than a whole backup has, so a draft that is not emptied shows.
    private static async Task BreakOffAsync(Stream stream, CancellationToken ct)
    {
        await stream.WriteAsync(new byte[2 * Whole.Length], ct);
        throw new IOException("no more");
    }

    private static byte[] Padded(byte[] backup, int bytes)
    {
        using var copy = new MemoryStream();
        copy.Write(backup);
        using (var archive = new ZipArchive(copy, ZipArchiveMode.Update, leaveOpen: true))
        {
            using var padding = archive.CreateEntry("padding", CompressionLevel.NoCompression).Open();
            padding.Write(new byte[bytes]);
        }
        return copy.ToArray();
    }

    private async Task StallAsync(Stream stream, CancellationToken ct)
    {
        await stream.WriteAsync(Whole.AsMemory(0, Whole.Length / 2), ct);
        await File.WriteAllTextAsync(directory["stalled"], "", ct);
        await Task.Delay(Timeout.Infinite, ct);
    }

    private async Task<string> ServeAsync(Func<Stream, CancellationToken, Task> backup)
    {
        var setup = new HttpSetup(new HostPort("127.0.0.1", 0), new StandInDecisions(), Registers: null, _ => { }) { Backup = backup };
        servers.Add(await HttpServer.StartAsync(setup));
        return servers[^1].Url;
    }

    private sealed class Sum() : Actors.StateMachines.StateMachine<int, int, int>(0)
    {
        public override int Apply(int command, in Protocol.Log.Context context) => State += command;
    }
}
