using System.Xml.Linq;

namespace Paxos.Packages.Tests;

/// <summary>
/// Three projects outside the repository, built against the packages: the bank sample of commit aca5d01, the examples of its README and
/// TestKit page, and an application for commit 16777b7. The sources of aca5d01 come from the git history.
/// </summary>
public sealed class ReleasedApps(Packages packages) : IAsyncLifetime
{
    private const string Commit = "aca5d01";

    public string Folder { get; } = Path.Combine(packages.Folder, "released");

    public string BuildOutput { get; private set; } = "";

    public async Task InitializeAsync()
    {
        // xUnit also starts this fixture if the feed is empty. Without the file, NuGet would look for the packages in its default sources.
        Assert.True(File.Exists(Path.Combine(packages.Folder, "nuget.config")), "The packages were not packed.");
        await WriteBankAsync();
        await WriteExamplesAsync();
        CopyFrom("Apps/16777b7", "later");
        Write("later/later.csproj", Project(
            "Microsoft.NET.Sdk.Web", "<ImplicitUsings>enable</ImplicitUsings><OutputType>Library</OutputType>",
            "Paxos.Hosting", "Paxos.TestKit", "Paxos.ZooKeeper", "Akka.Cluster", "xunit"));
        Write("apps.slnx", """
            <Solution>
              <Project Path="bank/bank.csproj" />
              <Project Path="examples/examples.csproj" />
              <Project Path="later/later.csproj" />
            </Solution>
            """);
        BuildOutput = await packages.RunAsync(Folder, "build", "--nologo", "-v", "q", "-m:1", "--disable-build-servers");
    }

    // The packages' fixture deletes the folder.
    public Task DisposeAsync() => Task.CompletedTask;

    // The sample keeps its build settings, with analyzers, code style and warnings as errors. Only its reference changes.
    private async Task WriteBankAsync()
    {
        const string Sample = "src/Paxos.Samples.Bank";
        const string Reference = """<ProjectReference Include="../Paxos.Actors/Paxos.Actors.csproj" />""";
        foreach (var file in (string[])["Bank.cs", "BankNode.cs", "NodeProcess.cs", "Program.cs", "Trial.cs"])
            Write($"bank/{file}", await ShowAsync($"{Sample}/{file}"));
        foreach (var file in (string[])["Directory.Build.props", ".editorconfig"])
            Write($"bank/{file}", await ShowAsync(file));
        var project = await ShowAsync($"{Sample}/Paxos.Samples.Bank.csproj");
        Assert.Contains(Reference, project);
        Write("bank/bank.csproj", project.Replace(Reference, PackageReference("Paxos.Actors")));
    }

    private async Task WriteExamplesAsync()
    {
        var readme = await ShowAsync("README.md");
        var examples = Blocks(readme, "csharp");
        Assert.Equal(5, examples.Length);
        Write("examples/Decisions.cs", InMethod(examples[0], "Decisions", "Task RunAsync()"));
        Write("examples/Stock.cs", examples[1]);
        Write("examples/Machine.cs", InMethod(
            examples[2], "Machine", "Task<(ActorSystem, int, int)> RunAsync(Config config, CancellationToken ct)", "return (system, left, tea);"));
        Write("examples/Client.cs", InMethod(examples[3], "Client", "Task RunAsync(Akka.Actor.ActorSystem system, CancellationToken ct)"));
        Write("examples/Faults.cs", InMethod(examples[4], "Faults", "Task<int> RunAsync()", "return cluster.Up.Count;"));
        Write("examples/readme.conf", Assert.Single(Blocks(readme, "hocon")));

        var specs = Blocks(await ShowAsync("docs/testkit.md"), "csharp");
        Assert.Equal(4, specs.Length);
        Write("examples/Start.cs", InMethod(
            $"using Paxos.TestKit.Clusters;\n{specs[0]}", "Start", "Task<int> RunAsync(Paxos.Actors.PaxosSetup setup)", "return cluster.Up.Count;"));
        for (var i = 1; i < specs.Length; i++)
            Write($"examples/Spec{i}.cs", specs[i]);

        CopyFrom("Apps/aca5d01", "examples");
        CopyFrom("../../Support/Ports", "examples");
        Write("examples/examples.csproj", Project(
            "Microsoft.NET.Sdk", "<ImplicitUsings>disable</ImplicitUsings>",
            "Paxos.TestKit", "Microsoft.NET.Test.Sdk", "xunit", "xunit.runner.visualstudio"));
    }

    private static string[] Blocks(string page, string language) =>
        [.. page.Split($"```{language}\n").Skip(1).Select(rest => rest.Split("```")[0])];

    // A project has only one file of top-level statements, so an example becomes the body of a method. It keeps its own using directives.
    private static string InMethod(string example, string name, string signature, string end = "")
    {
        var lines = example.Split('\n').ToLookup(line => line.StartsWith("using ", StringComparison.Ordinal));
        return $$"""
            {{string.Join('\n', lines[true])}}
            static class {{name}}Example
            {
                public static async {{signature}}
                {
            {{string.Join('\n', lines[false])}}
            {{end}}
                }
            }
            """;
    }

    private string Project(string sdk, string properties, params string[] references) => $"""
        <Project Sdk="{sdk}">
          <PropertyGroup>
            <TargetFramework>net10.0</TargetFramework>
            <Nullable>enable</Nullable>
            <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
            <EmitCompilerGeneratedFiles>true</EmitCompilerGeneratedFiles>
            <RunAnalyzers>false</RunAnalyzers>
            {properties}
          </PropertyGroup>
          <ItemGroup>
            {string.Join('\n', references.Select(PackageReference))}
          </ItemGroup>
        </Project>
        """;

    private string PackageReference(string name)
    {
        var version = name.StartsWith("Paxos.", StringComparison.Ordinal)
            ? packages.Version
            : XDocument.Load(Path.Combine(Repository.Root, "Directory.Packages.props")).Descendants("PackageVersion")
                .Single(package => package.Attribute("Include")!.Value == name).Attribute("Version")!.Value;
        return $"""<PackageReference Include="{name}" Version="{version}" />""";
    }

    private async Task<string> ShowAsync(string file)
    {
        await using var git = packages.Start("git", Repository.Root, "show", $"{Commit}:{file}");
        Assert.True(await git.ExitAsync() == 0, $"This test needs commit {Commit}. In a shallow clone, run git fetch --unshallow.\n{git.Printed}");
        return git.Printed + '\n';
    }

    private void CopyFrom(string source, string project)
    {
        foreach (var file in Directory.EnumerateFiles(Path.Combine(Repository.Root, "tests", "System", "Paxos.Packages.Tests", source), "*.cs"))
            Write($"{project}/{Path.GetFileName(file)}", File.ReadAllText(file));
    }

    private void Write(string file, string text)
    {
        var path = Path.Combine(Folder, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
