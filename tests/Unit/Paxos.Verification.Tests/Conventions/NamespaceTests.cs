using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Paxos.Verification.Tests.SeededBugs;

namespace Paxos.Verification.Tests.Conventions;

/// <summary>The folders of each project depend on each other in one direction only.</summary>
[Trait("Tier", "ci")]
public sealed class NamespaceTests
{
    public static TheoryData<string, string, OutputKind> Projects => new()
    {
        { "Paxos.Protocol", "Paxos.Protocol", OutputKind.DynamicallyLinkedLibrary },
        { "Paxos.Actors", "Paxos.Actors", OutputKind.DynamicallyLinkedLibrary },
        { "Paxos.Verification", "Paxos.Verification", OutputKind.DynamicallyLinkedLibrary },
        { "Paxos.Node", "paxos", OutputKind.ConsoleApplication },
    };

    [Theory]
    [MemberData(nameof(Projects))]
    public void No_two_namespaces_depend_on_each_other(string project, string assembly, OutputKind kind)
    {
        var uses = Uses(new ProjectSources(project, assembly, kind));
        var edges = uses.Select(use => (use.From, use.To)).ToHashSet();
        var reached = edges.Select(edge => edge.From).Distinct().ToDictionary(from => from, from => Reach(from, edges));
        var cycles = uses
            .Where(use => reached.TryGetValue(use.To, out var back) && back.Contains(use.From))
            .GroupBy(use => (use.From, use.To))
            .Select(edge => $"{edge.Key.From} -> {edge.Key.To}: {string.Join(", ", edge.Select(use => use.What).Distinct().Order())}")
            .Order();
        Assert.True(!cycles.Any(), $"These namespaces depend on each other:\n{string.Join('\n', cycles)}");
    }

    private static ImmutableHashSet<(string From, string To, string What)> Uses(ProjectSources project)
    {
        var uses = ImmutableHashSet.CreateBuilder<(string, string, string)>();
        foreach (var tree in project.Sources)
        {
            var root = tree.GetRoot();
            if (root.DescendantNodes().OfType<BaseNamespaceDeclarationSyntax>().FirstOrDefault()?.Name.ToString() is not { } from)
                continue;
            var model = project.Compilation.GetSemanticModel(tree);
            foreach (var name in root.DescendantNodes().OfType<SimpleNameSyntax>())
            {
                if (name.Ancestors().Any(node => node is UsingDirectiveSyntax))
                    continue;
                var symbol = model.GetSymbolInfo(name).Symbol;
                var type = symbol as INamedTypeSymbol ?? symbol?.ContainingType;
                if (type is null || !SymbolEqualityComparer.Default.Equals(type.ContainingAssembly, project.Compilation.Assembly))
                    continue;
                var to = type.ContainingNamespace.ToDisplayString();
                if (to != from)
                    uses.Add((from, to, type.Name));
            }
        }
        return uses.ToImmutable();
    }

    private static HashSet<string> Reach(string from, HashSet<(string From, string To)> edges)
    {
        var reached = new HashSet<string>();
        var open = new Stack<string>([from]);
        while (open.TryPop(out var next))
        {
            foreach (var edge in edges.Where(edge => edge.From == next && reached.Add(edge.To)))
                open.Push(edge.To);
        }
        return reached;
    }
}
