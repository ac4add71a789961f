using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Paxos.Verification.Tests.SeededBugs;

namespace Paxos.Conventions.Tests.Layers;

/// <summary>Compiles a project of the product with the outputs of the last build, so that these tests need no reference to it.</summary>
internal static class BuiltProject
{
    private static readonly DirectoryInfo Output = new(AppContext.BaseDirectory);

    private static readonly IReadOnlyList<string> Projects = SourceFile.ProjectFiles;

    public static CSharpCompilation Compile(string project, IEnumerable<SyntaxTree> sources)
    {
        var assembly = project == "Paxos.Node" ? "paxos" : project;
        var own = FolderOf(Projects.Single(path => Path.GetFileNameWithoutExtension(path) == project), "obj");
        Assert.True(Directory.Exists(own), $"{own} is missing. Run dotnet build first.");
        var generated = Directory.GetFiles(own, "*.cs", SearchOption.AllDirectories)
            .Select(file => SourceFile.Parse(File.ReadAllText(file), file));
        // Both System.Linq.Async.dll and .NET define the class AsyncEnumerable, so calls such as FirstAsync would be ambiguous.
        var references = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Concat(Projects.Select(path => FolderOf(path, "bin")).Where(Directory.Exists).SelectMany(AssembliesIn))
            .DistinctBy(Path.GetFileName)
            .Where(path => Path.GetFileName(path) != assembly + ".dll" && Path.GetFileName(path) != "System.Linq.Async.dll")
            .Select(path => MetadataReference.CreateFromFile(path));
        return CSharpCompilation.Create(assembly, [.. sources, .. generated], references);
    }

    private static string[] AssembliesIn(string folder) => Directory.GetFiles(folder, "*.dll");

    private static string FolderOf(string project, string kind) =>
        Path.Combine(Path.GetDirectoryName(project)!, kind, Output.Parent!.Name, Output.Name);
}
