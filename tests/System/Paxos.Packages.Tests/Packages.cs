namespace Paxos.Packages.Tests;

/// <summary>The packages that the manual's commands have made, and a folder outside the repository for the apps that use them.</summary>
public sealed class Packages : IAsyncLifetime
{
    public string Folder { get; } = Directory.CreateTempSubdirectory("paxos-packages-").FullName;

    public string Version { get; } = typeof(Actors.IPaxos).Assembly.GetName().Version!.ToString(3);

    public string Feed { get; } = Path.Combine(Repository.Root, "out", "packages");

    public async Task InitializeAsync()
    {
        await using var sources = Start("git", Repository.Root, "ls-files", "src", "Directory.*");
        await sources.SucceedAsync();
        var changed = sources.Output.Split('\n').Max(file => File.GetLastWriteTimeUtc(Path.Combine(Repository.Root, file)));
        Assert.True(
            File.GetLastWriteTimeUtc(Path.Combine(Feed, $"Paxos.Actors.{Version}.nupkg")) > changed,
            $"The packages in {Feed} are missing, or older than the sources. Run .ci/run packages, which packs first.");
        // The packages of others come from the folder where this build has its own, so nothing is downloaded.
        var cache = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        // A cached package of ours would hide the fresh one of the same version.
        var others = Directory.CreateDirectory(Path.Combine(Folder, "others")).FullName;
        foreach (var package in Directory.GetDirectories(cache).Except(Directory.GetDirectories(cache, "paxos.*")))
            Directory.CreateSymbolicLink(Path.Combine(others, Path.GetFileName(package)), package);
        await File.WriteAllTextAsync(Path.Combine(Folder, "nuget.config"), $"""
            <configuration>
              <packageSources>
                <clear />
                <add key="packed" value="{Feed}" />
              </packageSources>
              <fallbackPackageFolders>
                <clear />
                <add key="cache" value="{others}" />
              </fallbackPackageFolders>
            </configuration>
            """);
    }

    public Task DisposeAsync()
    {
        Directory.Delete(Folder, recursive: true);
        return Task.CompletedTask;
    }

    /// <summary>Runs dotnet in a folder, and returns what it printed. Packages are extracted in <see cref="Folder"/>.</summary>
    public async Task<string> RunAsync(string folder, params string[] arguments)
    {
        await using var run = Start("dotnet", folder, arguments);
        await run.SucceedAsync();
        return run.Printed;
    }

    internal RunningProgram Start(string program, string folder, params string[] arguments) =>
        new([program, .. arguments], folder, ("NUGET_PACKAGES", Path.Combine(Folder, "extracted")));
}
