using System.Runtime.Versioning;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.Protocol;

namespace Paxos.Node.Tests.Cli;

/// <summary>Restore and recover work with directories as operators have them.</summary>
public sealed class NewDirectoryTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryDirectory parent = new();

    private string Old => PathOf("old");

    private string Target => PathOf("target");

    public Task InitializeAsync() => NewCluster.FormAsync(Platform.Real,
        Old, new ClusterStart("shop", new NodeId("a"), "paxos", RegisterGroups: 1, new RestoreOptions().After(default, TimeProvider.System), Old: null), [("shape", "square")], default);

    public Task DisposeAsync()
    {
        return Task.CompletedTask;
    }

    public void Dispose() => parent.Dispose();

    [Fact]
    public async Task The_root_of_a_file_system_is_filled_in_place()
    {
        var kept = Directory.CreateDirectory(Path.Combine(Target, "lost+found"));
        // The service manager has started the node on the new disk.
        Assert.Throws<PaxosConfigurationException>(() => DataDirectory.Open(Target, "shop", new NodeId("a"), bootstrap: false));
        await RecoverAsync(Target);
        Assert.True(Directory.Exists(kept.FullName));
        Assert.Equal(["old", "target"], new DirectoryInfo(parent.Path).EnumerateFileSystemInfos().Select(entry => entry.Name).Order());
    }

    [Fact]
    public async Task An_interrupted_attempt_starts_no_node_and_can_be_repeated()
    {
        await RecoverAsync(Target);
        Assert.Contains("is not empty", (await CommandLineRun.Of("recover", Old, "--replace", "--data", Target)).Error);

        await File.WriteAllTextAsync(Path.Combine(Target, "unfinished"), "");
        var refusal = Assert.Throws<PaxosConfigurationException>(() => DataDirectory.Open(Target, "shop", new NodeId("a"), bootstrap: true));
        Assert.Contains("was interrupted", refusal.Message);

        await File.WriteAllTextAsync(Path.Combine(Target, "notes.txt"), "mine");
        Assert.Contains("it has 'notes.txt'", (await CommandLineRun.Of("recover", Old, "--replace", "--data", Target)).Error);
        File.Delete(Path.Combine(Target, "notes.txt"));
        await RecoverAsync(Target);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_failure_leaves_the_directory_as_it_was_and_a_second_command_does_not_disturb_the_first(bool exists)
    {
        if (exists)
            Directory.CreateDirectory(Target);
        await Assert.ThrowsAsync<InvalidDataException>(() => NewDirectory.FillAsync(Target, async directory =>
        {
            await File.WriteAllTextAsync(Path.Combine(directory, DataDirectory.JournalName), "half");
            var second = await Assert.ThrowsAsync<IOException>(() => NewDirectory.FillAsync(Target, _ => Task.CompletedTask));
            Assert.Contains("Another restore", second.Message);
            Assert.True(File.Exists(Path.Combine(directory, DataDirectory.JournalName)));
            throw new InvalidDataException();
        }));
        Assert.Equal(exists, Directory.Exists(Target));
        Assert.True(!exists || Directory.GetFileSystemEntries(Target).Length == 0);
    }

    [UnixFact]
    public async Task A_link_stays_a_link_and_must_not_lead_into_the_old_directory()
    {
        Directory.CreateSymbolicLink(Target, PathOf("large"));
        Assert.Contains("is a link to", (await CommandLineRun.Of("recover", Old, "--replace", "--data", Target)).Error);
        Directory.CreateDirectory(PathOf("large"));
        await RecoverAsync(Target);
        Assert.NotNull(new DirectoryInfo(Target).LinkTarget);
        Assert.True(File.Exists(Path.Combine(PathOf("large"), DataDirectory.IdentityName)));

        Directory.CreateSymbolicLink(PathOf("back"), Old);
        Assert.Contains(
            "is inside", (await CommandLineRun.Of("recover", Old, "--replace", "--data", Path.Combine(PathOf("back"), "new"))).Error);
    }

    [UnixFact]
    [UnsupportedOSPlatform("windows")]
    public async Task Only_the_owner_reads_new_files_and_an_existing_directory_keeps_its_mode()
    {
        const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        const UnixFileMode Shared = Owner | UnixFileMode.UserExecute | UnixFileMode.GroupRead | UnixFileMode.GroupExecute;
        File.SetUnixFileMode(Directory.CreateDirectory(Target).FullName, Shared);
        await RecoverAsync(Target);

        Assert.Equal(Shared, File.GetUnixFileMode(Target));
        Assert.All(
            new DirectoryInfo(parent.Path).EnumerateFileSystemInfos("*", SearchOption.AllDirectories)
                .Where(entry => entry.FullName != Target),
            entry => Assert.Equal(entry is DirectoryInfo ? Owner | UnixFileMode.UserExecute : Owner, entry.UnixFileMode));
    }

    private async Task RecoverAsync(string directory)
    {
        foreach (var command in (string[][])[["recover", Old, "--replace", "--data", directory], ["doctor", directory]])
        {
            var run = await CommandLineRun.Of(command);
            Assert.True(run.ExitCode == 0, run.Output + run.Error);
        }
    }

    private string PathOf(string name) => parent[name];
}
