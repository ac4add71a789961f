using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Paxos.Verification.Tests.SeededBugs;

internal static class PatchedSources
{
    // The setting ImplicitUsings adds these lines to a project.
    public const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    /// <param name="project">The name of a project below src, such as Paxos.Protocol.</param>
    public static IEnumerable<SyntaxTree> Of(string project) => SourceFile.All.Where(file => file.Project == project).Select(file => file.Tree);

    public static CSharpCompilation Compilation(
        string assemblyName, IEnumerable<SyntaxTree> sources, IEnumerable<MetadataReference> references, OutputKind kind = OutputKind.DynamicallyLinkedLibrary) =>
        CSharpCompilation.Create(
            assemblyName,
            sources,
            references,
            new CSharpCompilationOptions(
                kind,
                optimizationLevel: OptimizationLevel.Release,
                allowUnsafe: true,
                nullableContextOptions: NullableContextOptions.Enable));

    public static CSharpCompilation With(this CSharpCompilation right, SeededBug? bug) =>
        bug is null ? right : bug.Changes.Aggregate(right, (compilation, change) => compilation.ReplaceSyntaxTree(change.Key.Tree, change.Value));

    public static byte[] Emit(CSharpCompilation compilation, IEnumerable<ResourceDescription>? resources = null)
    {
        using var assembly = new MemoryStream();
        var result = compilation.Emit(assembly, manifestResources: resources);
        if (!result.Success)
            throw new InvalidDataException($"The patched {compilation.AssemblyName} does not compile:\n{string.Join('\n', Errors(result.Diagnostics))}");
        return assembly.ToArray();
    }

    public static IEnumerable<Diagnostic> Errors(IEnumerable<Diagnostic> diagnostics) =>
        diagnostics.Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error);
}
