using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using Paxos.Postgres;
using Paxos.ReleasedPages;

namespace Paxos.Packages.Tests;

/// <summary>Uses the packages as an application outside the repository does.</summary>
[Trait("Tier", "ci")]
[Collection(nameof(Packages))]
public sealed class PackageTests(Packages packages)
{
    private const string Tool = "Paxos.Tool";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private string HostingPackage => $"""<PackageReference Include="Paxos.Hosting" Version="{packages.Version}" />""";

    [Fact]
    public void Each_package_has_a_README_an_icon_and_symbols()
    {
        var expected = PublicApiTests.Names.Concat([Tool, $"{Tool}.any", $"{Tool}.linux-x64"]).Order(StringComparer.Ordinal);
        Assert.Equal(expected, Directory.EnumerateFiles(packages.Feed, "*.nupkg").Select(NameOf).Order(StringComparer.Ordinal));
        foreach (var file in Directory.EnumerateFiles(packages.Feed, "*.nupkg"))
        {
            using var package = ZipFile.OpenRead(file);
            using var readme = new StreamReader(package.GetEntry("README.md")!.Open());
            Assert.Equal($"# {(NameOf(file).StartsWith(Tool, StringComparison.Ordinal) ? Tool : NameOf(file))}", readme.ReadLine());
            Assert.NotNull(package.GetEntry("icon.png"));
            using var manifest = package.GetEntry($"{NameOf(file)}.nuspec")!.Open();
            var fields = XDocument.Load(manifest).Descendants().ToLookup(element => element.Name.LocalName, element => element.Value);
            Assert.Equal("Apache-2.0", fields["license"].Single());
            Assert.Equal(["README.md"], fields["readme"]);
            Assert.Equal(["icon.png"], fields["icon"]);
            using var again = package.GetEntry($"{NameOf(file)}.nuspec")!.Open();
            Assert.All(
                XDocument.Load(again).Descendants().Where(element => element.Name.LocalName == "dependency" && $"{element.Attribute("id")}".Contains("\"Akka")),
                akka => Assert.EndsWith("1.6.0-0)", akka.Attribute("version")!.Value));
            Assert.True(File.Exists(Path.ChangeExtension(file, "snupkg")), $"{NameOf(file)} has no symbols.");
        }
    }

    // The build suppresses NU5104, which would report this.
    [Fact]
    public void No_package_needs_a_prerelease() => Assert.All(Directory.GetFiles(packages.Feed, "*.nupkg"), file =>
    {
        using var package = ZipFile.OpenRead(file);
        using var manifest = package.GetEntry($"{NameOf(file)}.nuspec")!.Open();
        Assert.All(
            XDocument.Load(manifest).Descendants().Where(element => element.Name.LocalName == "dependency"),
            dependency => Assert.DoesNotContain('-', dependency.Attribute("version")!.Value.Split(',')[0]));
    });

    [Fact]
    public async Task The_application_in_the_README_survives_a_kill_with_real_cultures()
    {
        var folder = Directory.CreateDirectory(Path.Combine(packages.Folder, "lamp")).FullName;
        var ports = FreePorts.Take(6);
        var code = AppInReadme(Repository.Root, ports)
            .Replace("app.Run();", """Console.WriteLine($"culture {Thread.CurrentThread.CurrentCulture}"); app.Run();""");
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), code);
        // No package may make LINQ on an IAsyncEnumerable ambiguous.
        await File.WriteAllTextAsync(Path.Combine(folder, "Linq.cs"), """
            static class Linq
            {
                public static async Task Watch(Paxos.Actors.IPaxos paxos) => await paxos.Register<string>("lamp").WatchAsync().Take(3).ToListAsync();
                public static async Task Own(IAsyncEnumerable<int> numbers) => await numbers.Where(n => n > 0).Select(n => n + 1).FirstAsync();
            }
            """);
        await BuildLampAsync(folder, HostingPackage);
        AssertUses(folder, "Paxos.Hosting", "Paxos.Coordination", "Paxos.Actors", "Paxos.Protocol", "Paxos.Remoting");

        // This repository is built with the invariant culture. These have a dotless i, another minus sign, and another calendar.
        await using var a = Node("a", ports[3], "tr_TR");
        await using var b = Node("b", ports[4], "sv_SE");
        await using var c = Node("c", ports[5], "fa_IR");
        using var http = new HttpClient();
        // A repeated write would get another version.
        await AnswerAsync(() => http.GetAsync($"http://127.0.0.1:{ports[3]}/lamp"), a);
        var written = await AnswerAsync(() => http.PostAsync($"http://127.0.0.1:{ports[3]}/lamp/on", null), a);
        var read = await AnswerAsync(() => http.GetAsync($"http://127.0.0.1:{ports[4]}/lamp"), b);
        Assert.Equal("""{"value":"on","version":1}""", written);
        Assert.Equal(written, read);
        Assert.Equal("ann", await AnswerAsync(() => http.PostAsync($"http://127.0.0.1:{ports[3]}/orders/17/claim/ann", null), a));

        await a.KillAsync();
        Assert.Equal(written, await AnswerAsync(() => http.GetAsync($"http://127.0.0.1:{ports[5]}/lamp"), c));
        Assert.Equal("ann", await AnswerAsync(() => http.PostAsync($"http://127.0.0.1:{ports[5]}/orders/17/claim/bob", null), c));
        Assert.Contains("segments", Directory.GetDirectories(Path.Combine(folder, "..", "lamp-data", "c")).Select(Path.GetFileName));
        Assert.Contains("culture tr-TR", a.Printed);
        Assert.Contains("info: Akka.Actor.ActorSystem", a.Printed);

        RunningProgram Node(string id, int port, string culture) => new(
            ["dotnet", Path.Combine("out", "lamp.dll"), "--node", id, "--urls", $"http://127.0.0.1:{port}"], folder, ("LC_ALL", culture));
    }

    [Fact]
    public async Task The_application_in_the_README_of_the_last_release_runs_unchanged_on_the_data_of_that_release()
    {
        await using var build = packages.Start("bash", Repository.Root, "tests/System/Compatibility/build.sh");
        await build.SucceedAsync();
        var (release, ports) = (build.Output.Trim(), FreePorts.Take(6));
        var folder = Directory.CreateDirectory(Path.Combine(packages.Folder, "upgraded", "lamp")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), AppInReadme(release, ports));
        using var http = new HttpClient();

        await BuildLampAsync(folder, $"""<ProjectReference Include="{release}/src/Paxos.Hosting/Paxos.Hosting.csproj" />""");
        Assert.Equal(("""{"value":"ann","version":1}""", "ann"), await WriteAndClaimAsync("ann"));

        Directory.Delete(Path.Combine(folder, "out"), recursive: true);
        await BuildLampAsync(folder, HostingPackage);
        AssertUses(folder, "Paxos.Hosting", "Paxos.Actors");
        Assert.Equal(("""{"value":"bob","version":2}""", "ann"), await WriteAndClaimAsync("bob"));

        async Task<(string Lamp, string Winner)> WriteAndClaimAsync(string worker)
        {
            await using RunningProgram a = Start("a", ports[3]), b = Start("b", ports[4]), c = Start("c", ports[5]);
            var url = $"http://127.0.0.1:{ports[3]}";
            // A repeated write would get another version.
            await AnswerAsync(() => http.GetAsync($"{url}/lamp"), a);
            return (
                await AnswerAsync(() => http.PostAsync($"{url}/lamp/{worker}", null), a),
                await AnswerAsync(() => http.PostAsync($"{url}/orders/17/claim/{worker}", null), a));
        }

        RunningProgram Start(string id, int port) =>
            packages.Start("dotnet", folder, Path.Combine("out", "lamp.dll"), "--node", id, "--urls", $"http://127.0.0.1:{port}");
    }

    [PostgresFact]
    public async Task Three_apps_with_the_example_for_PostgreSQL_keep_a_register_and_a_decision_in_one_database()
    {
        var folder = Directory.CreateDirectory(Path.Combine(packages.Folder, "postgres")).FullName;
        var page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "operations", "journal.md"));
        await packages.RunAsync(folder, "new", "web", "--no-restore");
        await packages.RunAsync(folder, "add", "package", "Paxos.Hosting");
        await packages.RunAsync(folder, "add", "package", "Npgsql", "--version", ClusterPackageTests.VersionOf("Npgsql"));
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), page.Split("```csharp\n")[1].Split("```")[0]);
        await packages.RunAsync(folder, "build", "-o", "out");
        var (server, ports, ids) = (await PostgresServer.StartedAsync(), FreePorts.Take(6), (string[])["a", "b", "c"]);
        foreach (var id in ids)
        {
            var settings = JsonNode.Parse(page.Split("```json\n")[1].Split("```")[0])!;
            var paxos = settings["Paxos"]!;
            (paxos["Node"], paxos["DataDirectory"], settings["Urls"]) = (id, "data", Url(id));
            paxos["Database"]!["ConnectionString"] = $"{server.ConnectionString("postgres")};Password='a+b\\c\"${{ü}}'";
            foreach (var (index, member) in ids.Index())
                paxos["Members"]![member] = $"127.0.0.1:{ports[3 + index]}";
            Directory.CreateDirectory(Path.Combine(folder, id));
            await File.WriteAllTextAsync(Path.Combine(folder, id, "appsettings.json"), $"{settings}");
        }
        using var http = new HttpClient();

        string written;
        await using (RunningProgram a = Start("a"), b = Start("b"), c = Start("c"))
        {
            written = await AnswerAsync(() => http.PostAsync($"{Url("a")}/lamp/on", null), a);
            Assert.Equal("blue", await AnswerAsync(() => http.PostAsync($"{Url("b")}/color/blue", null), b));
            await Task.WhenAll(a.KillAsync(), b.KillAsync(), c.KillAsync());
        }

        await using RunningProgram second = Start("b"), third = Start("c");
        Assert.Equal(written, await AnswerAsync(() => http.GetAsync($"{Url("c")}/lamp"), third));
        Assert.Equal("blue", await AnswerAsync(() => http.PostAsync($"{Url("c")}/color/red", null), third));
        Assert.False(File.Exists(Path.Combine(folder, "a", "data", "journal.db")));
        // This fails unless each node has its table, and the name of the app's table is free.
        await server.RunAsync("postgres", "SELECT FROM paxos_journal_a, paxos_journal_b, paxos_journal_c LIMIT 1; CREATE TABLE journal ()");

        string Url(string id) => $"http://127.0.0.1:{ports[Array.IndexOf(ids, id)]}";

        RunningProgram Start(string id) => packages.Start("dotnet", Path.Combine(folder, id), Path.Combine(folder, "out", "postgres.dll"));
    }

    [Fact]
    public Task The_example_in_FSharp_runs_with_the_packages() => RunFSharpAsync(Repository.Root, "prices");

    [Fact]
    [Trait("Tier", "nightly")]
    public async Task The_example_in_FSharp_of_the_last_release_runs_with_the_packages()
    {
        using var released = new ReleasedManual();
        await released.InitializeAsync();
        await RunFSharpAsync(released.Root, "released-prices");
    }

    private async Task RunFSharpAsync(string root, string name)
    {
        var folder = Directory.CreateDirectory(Path.Combine(packages.Folder, name)).FullName;
        var page = await File.ReadAllTextAsync(Path.Combine(root, "docs", "guide", "actors.md"));
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.fs"), page.Split("```fsharp\n")[1].Split("```")[0] + """
            let cluster = Paxos.TestKit.Clusters.PaxosCluster.Create(1, "paxos.operation-timeout = 60s")
            let node = cluster.Start "a"
            node.ReadyAsync().Wait()
            (raisePrice (cluster.System "a") node).Wait()
            cluster.DisposeAsync().AsTask().Wait()
            """);
        await File.WriteAllTextAsync(Path.Combine(folder, "prices.fsproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
              </PropertyGroup>
              <ItemGroup>
                <Compile Include="Program.fs" />
                <PackageReference Include="Paxos.TestKit" Version="{packages.Version}" />
              </ItemGroup>
            </Project>
            """);
        Assert.Contains("350 cents", await packages.RunAsync(folder, "run"));
    }

    // The step "manual" installs the tool, and gets the package for Linux on x64.
    [Fact]
    public async Task The_tool_for_all_other_systems_runs_a_node()
    {
        var folder = Directory.CreateDirectory(Path.Combine(packages.Folder, "tool")).FullName;
        await ZipFile.ExtractToDirectoryAsync(Path.Combine(packages.Feed, $"{Tool}.any.{packages.Version}.nupkg"), folder);
        var program = Assert.Single(Directory.GetFiles(folder, "paxos.dll", SearchOption.AllDirectories));
        var ports = FreePorts.Take(2);
        await using var node = packages.Start(
            "dotnet", folder, program, "node", "--id", "a",
            "--members", $"a=127.0.0.1:{ports[0]}", "--http", $"127.0.0.1:{ports[1]}", "--data", "data", "--bootstrap");
        using var http = new HttpClient();
        await AnswerAsync(() => http.GetAsync($"http://127.0.0.1:{ports[1]}/health/ready"), node);
        await packages.RunAsync(folder, program, "set", "lamp", "on", "--endpoints", $"http://127.0.0.1:{ports[1]}");
    }

    // Only the ports differ, so that tests can run side by side.
    private static string AppInReadme(string root, int[] ports)
    {
        var code = File.ReadAllText(Path.Combine(root, "README.md")).Split("```csharp\n")[1].Split("```")[0];
        for (var node = 0; node < 3; node++)
        {
            Assert.Contains($"\"127.0.0.1:{4053 + node}\"", code);
            code = code.Replace($"\"127.0.0.1:{4053 + node}\"", $"\"127.0.0.1:{ports[node]}\"");
        }
        return code;
    }

    private async Task BuildLampAsync(string folder, string reference)
    {
        await File.WriteAllTextAsync(Path.Combine(folder, "lamp.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <OutDir>out</OutDir>
                <Nullable>enable</Nullable>
                <ImplicitUsings>enable</ImplicitUsings>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
              </PropertyGroup>
              <ItemGroup>
                {reference}
              </ItemGroup>
            </Project>
            """);
        await packages.RunAsync(folder, "build", "--nologo", "-v", "q", "--no-dependencies");
    }

    private string NameOf(string file) => Path.GetFileName(file).Split($".{packages.Version}.")[0];

    private void AssertUses(string folder, params string[] names)
    {
        using var assets = JsonDocument.Parse(File.ReadAllText(Path.Combine(folder, "obj", "project.assets.json")));
        var libraries = assets.RootElement.GetProperty("libraries");
        foreach (var name in names)
            Assert.Equal("package", libraries.GetProperty($"{name}/{packages.Version}").GetProperty("type").GetString());
    }

    // Asks again until the program serves.
    private static async Task<string> AnswerAsync(Func<Task<HttpResponseMessage>> ask, RunningProgram program)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        var end = DateTime.UtcNow + Bound;
        while (true)
        {
            try
            {
                using var response = await ask();
                if (response.IsSuccessStatusCode)
                    return await response.Content.ReadAsStringAsync();
            }
            catch (HttpRequestException)
            {
                // It does not listen yet.
            }
            Assert.True(DateTime.UtcNow < end, $"The program did not serve in time:\n{program.Printed}");
            await timer.WaitForNextTickAsync();
        }
    }
}
