using Paxos.Node.Http;
using Paxos.Node.Tests.Http;

namespace Paxos.Node.Tests.Cli;

public sealed class BackupCommandTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly List<Exception> mistakes = [];
    private Func<Stream, CancellationToken, Task> backup = (_, _) => Task.CompletedTask;
    private HttpServer server = null!;

    private string NewFile => directory["new.backup"];

    public async Task InitializeAsync() => server = await HttpServer.StartAsync(
        new(new HostPort("127.0.0.1", 0), new StandInDecisions(), Registers: null, mistakes.Add) { Backup = (stream, ct) => backup(stream, ct) });

    public async Task DisposeAsync()
    {
        await server.DisposeAsync();
    }

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_backup_that_breaks_off_leaves_no_file()
    {
        backup = async (stream, ct) =>
        {
            await stream.WriteAsync(new byte[100_000], ct);
            throw new IOException("no more");
        };
        var run = await RunAsync();
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("the copy broke off", run.Error);
        Assert.Empty(Directory.EnumerateFiles(directory.Path));
        Assert.IsType<IOException>(Assert.Single(mistakes));
    }

    [Fact]
    public async Task A_file_that_is_no_backup_is_not_kept()
    {
        backup = (stream, ct) => stream.WriteAsync(new byte[1000], ct).AsTask();
        var run = await RunAsync();
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("it is cut off, or no backup of paxos", run.Error);
        Assert.Empty(Directory.EnumerateFiles(directory.Path));
    }

    [Fact]
    public async Task A_file_that_exists_is_not_replaced()
    {
        await File.WriteAllTextAsync(NewFile, "old");
        var run = await RunAsync();
        Assert.Equal(2, run.ExitCode);
        Assert.Contains("exists already", run.Error);
        Assert.Equal("old", await File.ReadAllTextAsync(NewFile));
    }

    private Task<CommandLineRun> RunAsync() => CommandLineRun.Of("backup", NewFile, "--endpoints", server.Url);
}
