namespace Paxos.Packages.Tests;

/// <summary>The packages of this build in a new folder outside the repository, with a version that no other source has.</summary>
public sealed class Packages : IAsyncLifetime
{
#if DEBUG
    private const string Configuration = "Debug";
#else
    private const string Configuration = "Release";
#endif

    public string Folder { get; } = Directory.CreateTempSubdirectory("paxos-packages-").FullName;

    public string Version { get; } = $"0.0.0-test{Environment.ProcessId}";

    public string Feed => Path.Combine(Folder, "feed");

    public async Task InitializeAsync()
    {
        // Without RuntimeIdentifiers, the tool is not compiled ahead of time, which takes minutes.
        await RunAsync(
            Repository.Root, "pack", "--no-build", "--nologo", "-c", Configuration, "-o", Feed, $"-p:PackageVersion={Version}", "-p:RuntimeIdentifiers=");
        // The packages of others come from the folder where this build has its own, so nothing is downloaded.
        var cache = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        await File.WriteAllTextAsync(Path.Combine(Folder, "nuget.config"), $"""
            <configuration>
              <packageSources>
                <clear />
                <add key="packed" value="{Feed}" />
              </packageSources>
              <fallbackPackageFolders>
                <clear />
                <add key="cache" value="{cache}" />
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
