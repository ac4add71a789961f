using System.Text.Json;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Paxos.Verification.Tests.SeededBugs;

namespace Paxos.Conventions.Tests.Layers;

/// <summary>
/// At every depth of a project, sibling folders depend on each other in one direction. The loose files of a project count as one folder.
/// Those of a folder may both use its subfolders and serve them. A namespace tells the project and the first folder.
/// </summary>
[Trait("Tier", "ci")]
public sealed class LayerTests
{
    // The nodes, faults, workloads and checkers of the simulator share one run, and call each other.
    private const string Simulator = "Simulation";

    // Users write these names, in code or in HOCON. Each type belongs to a folder that its namespace does not name.
    private static readonly string[] DocumentedNames =
    [
        "Paxos.Remoting.SameThreadExecutor", "Paxos.Remoting.SleepingScheduler", "Paxos.Remoting.SocketTransport",
        "Paxos.Actors.StateMachines.NotStateAttribute", "Paxos.ZooKeeper.ZooKeeperOptions",
        "Paxos.Protocol.MultiPaxos.LogConditions", "Paxos.Protocol.SingleDecree.DecisionConditions",
    ];

    // .NET finds these types by their names.
    private static readonly string[] NamesOfRuntime = ["StartupHook", "System.Runtime.CompilerServices.IgnoresAccessChecksToAttribute"];

    public static TheoryData<string> Projects =>
    [
        .. SourceFile.All
            .Where(file => FoldersOf(file.Tree).Length > 0)
            .Select(file => file.Project)
            .Distinct(),
    ];

    [Theory]
    [MemberData(nameof(Projects))]
    public void No_two_folders_depend_on_each_other(string project)
    {
        var sources = SourceFile.All.Where(file => file.Project == project).Select(file => file.Tree).ToList();
        var uses = Uses(BuiltProject.Compile(project, sources), sources);
        var cycles = FolderCycles(uses).ToList();

        Assert.NotEmpty(uses);
        Assert.True(cycles.Count == 0, $"These depend on each other:\n{string.Join('\n', cycles)}");
    }

    [Theory]
    [InlineData("")]
    [InlineData("Top/")]
    public void A_cycle_of_three_folders_in_one_namespace_is_found(string parent)
    {
        SyntaxTree[] files = [Planted("A", uses: "B"), Planted("B", uses: "C"), Planted("C", uses: "A"), Planted("D", uses: "A")];

        Assert.Equal(
            [$"{parent}A -> {parent}B: B", $"{parent}B -> {parent}C: C", $"{parent}C -> {parent}A: A"],
            FolderCycles(Uses(CSharpCompilation.Create("Planted", files), files)));

        SyntaxTree Planted(string name, string uses) => SourceFile.Parse(
            $"class {name} {{ {uses} other; }}", Path.Combine(Repository.Root, "src", "Planted", parent + name, $"{name}.cs"));
    }

    [Fact]
    public void The_namespace_of_a_type_is_its_project_and_its_first_folder()
    {
        var strays =
            from file in SourceFile.All
            let expected = string.Join('.', FoldersOf(file.Tree).Take(1).Prepend(RootNamespaceOf(file.Project)))
            from type in file.Declarations
            where type.Node is BaseTypeDeclarationSyntax { Parent: not TypeDeclarationSyntax }
            where type.Name != $"{expected}.{type.Name.Split('.')[^1]}"
            select type.Name;

        Assert.Equal(DocumentedNames.Concat(NamesOfRuntime).Order(), strays.Order());
    }

    [Theory]
    [InlineData("SingleDecree", "ProposerActor")]
    [InlineData("SingleDecree", "AcceptorActor")]
    [InlineData("SingleDecree", "LearnerActor")]
    [InlineData("MultiPaxos", "LogProposerActor")]
    [InlineData("MultiPaxos", "LogAcceptorActor")]
    [InlineData("Log", "LogLearnerActor")]
    [InlineData("Raft", "RaftServerActor")]
    public void The_actor_of_a_role_lies_directly_in_a_top_folder(string folder, string actor)
    {
        var file = Assert.Single(SourceFile.All, each => each.Declarations.Any(type => type.Name == $"Paxos.Actors.{folder}.{actor}"));

        Assert.Equal([folder], FoldersOf(file.Tree));
    }

    // A lock file also lists the projects that are referenced through others.
    [Theory]
    [InlineData("Paxos.Node", "paxos.scenarios")]
    [InlineData("Paxos.Ctl", "paxos.cli")]
    public void A_program_references_no_test_tool(string program, string referenced)
    {
        using var locked = JsonDocument.Parse(File.ReadAllText(Path.Combine(Repository.Root, "src", program, "packages.lock.json")));
        var names = locked.RootElement.GetProperty("dependencies").EnumerateObject()
            .SelectMany(framework => framework.Value.EnumerateObject(), (_, dependency) => dependency.Name.ToLowerInvariant()).ToList();

        Assert.Contains(referenced, names);
        Assert.All(names, name => Assert.DoesNotMatch("testkit|verification|xunit", name));
    }

    // A namespace Paxos.TestKit.Cluster would hide Akka's class Cluster in the kit's other namespaces.
    private static string RootNamespaceOf(string project) => project is "Paxos.TestKit.Cluster" ? "Paxos.TestKit.AkkaCluster" : project;

    // The folders below the project's own. The samples lie one level deeper.
    private static string[] FoldersOf(SyntaxTree file)
    {
        var path = Path.GetRelativePath(Repository.Root, file.FilePath).Split(Path.DirectorySeparatorChar);
        return path[(path[1] is "Samples" ? 3 : 2)..^1];
    }

    // A use counts at the depth at which the paths of its two files part.
    private static IEnumerable<string> FolderCycles(IEnumerable<(SyntaxTree File, INamedTypeSymbol Type)> uses) => Cycles(
        from use in uses
        from declaration in use.Type.DeclaringSyntaxReferences
        let user = FoldersOf(use.File).DefaultIfEmpty(".").ToArray()
        let owner = FoldersOf(declaration.SyntaxTree).DefaultIfEmpty(".").ToArray()
        let depth = user.Zip(owner, string.Equals).TakeWhile(isSame => isSame).Count() + 1
        where depth <= Math.Min(user.Length, owner.Length) && (depth == 1 || user[0] != Simulator)
        select (string.Join('/', user.Take(depth)), string.Join('/', owner.Take(depth)), use.Type.Name));

    private static IEnumerable<string> Cycles(IEnumerable<(string From, string To, string What)> all)
    {
        var uses = all.Where(use => use.From != use.To).ToHashSet();
        var edges = uses.Select(use => (use.From, use.To)).ToHashSet();
        return uses
            .GroupBy(use => (use.From, use.To))
            .Where(edge => Reach(edge.Key.To, edges).Contains(edge.Key.From))
            .Select(edge => $"{edge.Key.From} -> {edge.Key.To}: {string.Join(", ", edge.Select(use => use.What).Order())}")
            .Order();
    }

    private static HashSet<(SyntaxTree File, INamedTypeSymbol Type)> Uses(Compilation compilation, IEnumerable<SyntaxTree> files) =>
    [
        .. from file in files
           let model = compilation.GetSemanticModel(file)
           from name in file.GetRoot().DescendantNodes(node => node is not UsingDirectiveSyntax).OfType<SimpleNameSyntax>()
           let symbol = model.GetSymbolInfo(name).Symbol
           let type = symbol as INamedTypeSymbol ?? symbol?.ContainingType
           where type is not null && SymbolEqualityComparer.Default.Equals(type.ContainingAssembly, compilation.Assembly)
           select (file, type),
    ];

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
