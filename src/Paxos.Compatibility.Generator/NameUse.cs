using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Paxos.Compatibility.Generator;

/// <summary>An unqualified identifier in the application that is spelled like a <see cref="FormerName"/>.</summary>
internal sealed class NameUse(IdentifierNameSyntax name, SemanticModel model)
{
    public FormerName Former { get; } = FormerName.All[name.Identifier.ValueText];

    public Location Location => name.GetLocation();

    /// <summary>Returns true if the identifier does not resolve, and would resolve if the type were in its former namespace.</summary>
    public bool NeedsAlias() =>
        // A global alias does not apply to the using directives of a file.
        name.FirstAncestorOrSelf<UsingDirectiveSyntax>() is not { Parent: CompilationUnitSyntax }
        && IsFormerNamespaceInScope()
        && !TypesInScope().Any()
        && model.GetSymbolInfo(name) is { Symbol: null, CandidateReason: not (CandidateReason.MemberGroup or CandidateReason.LateBound) }
        && !HasUnresolvedImport();

    /// <summary>Returns true if a global alias for this type would change the meaning of the identifier, or make it an error.</summary>
    public bool ConflictsWithAliasOf(INamedTypeSymbol current)
    {
        if (name.Parent is NameEqualsSyntax { Parent: UsingDirectiveSyntax alias })
            return alias.Parent is CompilationUnitSyntax;
        // An alias takes precedence over what a using directive imports, but not over the members of an enclosing type or namespace.
        return TypesInScope().Any(type => !SymbolEqualityComparer.Default.Equals(type, current) && IsImported(type))
            || model.LookupSymbols(name.SpanStart, name: Former.Name).Any(symbol => symbol is not ITypeSymbol && IsImported(symbol));
    }

    private IEnumerable<ISymbol> TypesInScope() =>
        model.LookupNamespacesAndTypes(name.SpanStart, name: Former.Name).Where(symbol => symbol is not INamedTypeSymbol { Arity: > 0 });

    private IEnumerable<INamespaceOrTypeSymbol> Imports() =>
        model.GetImportScopes(name.SpanStart).SelectMany(scope => scope.Imports).Select(import => import.NamespaceOrType);

    private bool IsImported(ISymbol symbol) =>
        symbol is not IAliasSymbol && symbol.ContainingSymbol is INamespaceOrTypeSymbol container
        && Imports().Any(import => import.ToDisplayString() == container.ToDisplayString())
        && !IsInside(container.ToDisplayString());

    private bool IsFormerNamespaceInScope() =>
        IsInside(Former.Namespace) || Imports().Any(import => import.ToDisplayString() == Former.Namespace);

    private bool IsInside(string namespaceName)
    {
        var parts = name.Ancestors().OfType<BaseNamespaceDeclarationSyntax>().Reverse().Select(declaration => $"{declaration.Name}.");
        return string.Concat(parts).StartsWith($"{namespaceName}.", StringComparison.Ordinal);
    }

    // Generators do not see each other's output. An import that does not resolve may be a generated namespace with a type of this name.
    private bool HasUnresolvedImport() => model.Compilation.SyntaxTrees
        .SelectMany(tree => tree.GetRoot().DescendantNodes(node => node is CompilationUnitSyntax or BaseNamespaceDeclarationSyntax))
        .OfType<UsingDirectiveSyntax>()
        .Where(import => import.SyntaxTree == name.SyntaxTree || import.GlobalKeyword.IsKind(SyntaxKind.GlobalKeyword))
        .Any(import => import.Alias is null
            && model.Compilation.GetSemanticModel(import.SyntaxTree).GetSymbolInfo(import.NamespaceOrType).Symbol is null);
}
