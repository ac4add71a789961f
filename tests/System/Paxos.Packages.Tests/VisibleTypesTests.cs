using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text.Json.Nodes;

namespace Paxos.Packages.Tests;

/// <summary>A type in the global namespace or in System.* is in scope without a using, so it can change what an app's code means.</summary>
[Trait("Tier", "ci")]
[Collection(nameof(Packages))]
public sealed class VisibleTypesTests(Packages packages)
{
    // An app cannot use Paxos without these, so it has their dependencies anyway.
    private static readonly string[] Frameworks = ["Akka", "Microsoft.Extensions.Hosting", "xunit", "xunit.v3.extensibility.core"];

    // NuGet shows a package if any reference shows it, so one app with all libraries covers each of them.
    [Theory]
    [InlineData("packages")]
    [InlineData("projects")]
    public async Task No_library_shows_an_app_a_type_in_the_global_namespace_or_in_System(string kind)
    {
        // A project reference does not pass on our version of xunit, and Akka's older one may not be in the cache.
        var xunit = $"""<PackageReference Include="xunit" Version="{ClusterPackageTests.VersionOf("xunit")}" />""";
        var app = await RestoreAsync(kind, [.. PublicApiTests.Names.Select(name => Reference(kind, name)), xunit]);

        var theirs = Frameworks.SelectMany(name => WithDependencies(app, name)).ToHashSet();
        Assert.Empty(app.Keys.Except(theirs).SelectMany(name => TypesInScope(name, app[name])).Take(20));
        Assert.NotEmpty(app["Akka.Streams"].Compiled);
        Assert.All(["Akka.Persistence.Sql", "LanguageExt.Core", "System.Linq.Async"], name => Assert.True(app[name].IsRun, name));
    }

    [Theory]
    [InlineData("packages")]
    [InlineData("projects")]
    public async Task An_app_that_references_a_hidden_package_sees_it(string kind)
    {
        var version = ClusterPackageTests.VersionOf("Akka.Persistence.Sql");
        var sql = $"""<PackageReference Include="Akka.Persistence.Sql" Version="{version}" />""";

        var app = await RestoreAsync($"{kind}-and-sql", [Reference(kind, "Paxos.Actors"), sql]);

        Assert.NotEmpty(app["Akka.Persistence.Sql"].Compiled);
        Assert.Contains("LanguageExt.Core: .ListExtensions", TypesInScope("LanguageExt.Core", app["LanguageExt.Core"]));
        // Version 6 has this class, whose methods are ambiguous with those of .NET.
        Assert.DoesNotContain("linq: System.Linq.AsyncEnumerable", TypesInScope("linq", app["System.Linq.Async"]));
    }

    private static IEnumerable<string> WithDependencies(Dictionary<string, Package> app, string name) =>
        app[name].Dependencies.SelectMany(dependency => WithDependencies(app, dependency)).Append(name);

    private static List<string> TypesInScope(string name, Package package) => [.. package.Compiled.SelectMany(file =>
    {
        using var image = new PEReader(File.OpenRead(file));
        var reader = image.GetMetadataReader();
        return reader.TypeDefinitions.Select(reader.GetTypeDefinition)
            .Where(type => (type.Attributes & TypeAttributes.VisibilityMask) == TypeAttributes.Public)
            .Select(type => $"{reader.GetString(type.Namespace)}.{reader.GetString(type.Name)}")
            .Where(type => type.Split('.')[0] is "" or "System")
            .Select(type => $"{name}: {type}")
            .ToList();
    })];

    private string Reference(string kind, string name) => kind is "packages"
        ? $"""<PackageReference Include="{name}" Version="{packages.Version}" />"""
        : $"""<ProjectReference Include="{Path.Combine(Repository.Root, "src", name, $"{name}.csproj")}" />""";

    private async Task<Dictionary<string, Package>> RestoreAsync(string name, IEnumerable<string> references)
    {
        var folder = Directory.CreateDirectory(Path.Combine(packages.Folder, $"visible-{name}")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "app.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup>
              <ItemGroup>{string.Concat(references)}</ItemGroup>
            </Project>
            """);
        await packages.RunAsync(folder, "restore", "--no-dependencies");
        var assets = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(folder, "obj", "project.assets.json")))!;
        return assets["targets"]![0]!.AsObject().Where(each => $"{each.Value!["type"]}" is "package").ToDictionary(
            each => each.Key.Split('/')[0],
            each => new Package(
                [.. Assemblies(each.Value!["compile"]).Select(file => Find($"{assets["libraries"]![each.Key]!["path"]}/{file}"))],
                Assemblies(each.Value!["runtime"]).Any(),
                [.. Keys(each.Value!["dependencies"])]));

        string Find(string file) => Keys(assets["packageFolders"]).Select(root => Path.Combine(root, file)).First(File.Exists);

        static IEnumerable<string> Assemblies(JsonNode? files) => Keys(files).Where(file => Path.GetExtension(file) is ".dll");

        static IEnumerable<string> Keys(JsonNode? node) => node?.AsObject().Select(each => each.Key) ?? [];
    }

    /// <param name="Compiled">The assemblies that the app's compiler gets.</param>
    private sealed record Package(string[] Compiled, bool IsRun, string[] Dependencies);
}
