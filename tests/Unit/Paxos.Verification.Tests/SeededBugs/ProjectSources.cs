using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Paxos.Verification.Tests.SeededBugs;

/// <summary>A project of this repository, compiled in memory.</summary>
internal sealed class ProjectSources(string name, string assembly, OutputKind kind)
{
    /// <summary>The files that are not generated.</summary>
    public IEnumerable<SyntaxTree> Sources { get; } = PatchedSources.Of(name);

    public CSharpCompilation Compilation { get; } =
        PatchedSources.Compilation(assembly, [.. PatchedSources.Of(name), .. Generated(name)], References(assembly), kind);

    /// <summary>Writes the assembly into a folder, with the embedded resources of the real one.</summary>
    public void Write(CSharpCompilation compilation, string folder)
    {
        var real = Assembly.Load(assembly);
        var resources = real.GetManifestResourceNames()
            .Select(resource => new ResourceDescription(resource, () => real.GetManifestResourceStream(resource)!, isPublic: true));
        File.WriteAllBytes(Path.Combine(folder, assembly + ".dll"), PatchedSources.Emit(compilation, resources));
    }

    // Leaves out System.Linq.Async.dll. Both it and .NET define the class AsyncEnumerable, so calls such as FirstAsync would be ambiguous.
    private static IEnumerable<MetadataReference> References(string assembly) => ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
        .Where(path => Path.GetFileName(path) != assembly + ".dll" && Path.GetFileName(path) != "System.Linq.Async.dll")
        // The namespace Paxos.Paths of the tests would hide the CLI's class Paths.
        .Where(path => path != typeof(Repository).Assembly.Location)
        .Select(path => MetadataReference.CreateFromFile(path));

    // From the .proto files and for JSON, the implicit usings, and the assembly's attributes.
    private static IEnumerable<SyntaxTree> Generated(string name)
    {
        var output = new DirectoryInfo(AppContext.BaseDirectory);
        var folder = Path.Combine(Repository.Root, "src", name, "obj", output.Parent!.Name, output.Name);
        return Directory.GetFiles(folder, "*.cs", SearchOption.AllDirectories).Select(file => SourceFile.Parse(File.ReadAllText(file), file));
    }
}
