using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Paxos.Compatibility.Generator;

namespace Paxos.Packages.Tests;

/// <summary>Compiles small applications with the generator. A line <c>---</c> separates the files of one application.</summary>
[Trait("Tier", "ci")]
public sealed class AliasGeneratorTests
{
    private static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(file => MetadataReference.CreateFromFile(file)),
    ];

    [Fact]
    public void Every_public_type_of_aca5d01_resolves_in_its_former_namespace_except_the_protocol_internals()
    {
        var types = File.ReadLines(Path.Combine(Repository.Root, "tests", "System", "Paxos.Packages.Tests", "Apps", "aca5d01", "types.txt"))
            .Skip(1).Select(line => line.Split(' ')).ToList();
        Assert.NotEmpty(types);
        foreach (var ofNamespace in types.GroupBy(type => type[0]))
        {
            // One line for each type, so the line of an error identifies the type.
            var lines = ofNamespace.Select(type => $"typeof({type[1]}),");
            var app = Compile($"using {ofNamespace.Key}; class App {{ System.Type[] all = [\n{string.Join('\n', lines)}\n]; }}");
            Assert.Equal(
                ofNamespace.Where(type => type is [_, _, "internal"]).Select(type => type[1]),
                app.Errors.Select(error => error.Location.GetLineSpan().StartLinePosition.Line - 1).Distinct().Order()
                    .Select(index => ofNamespace.ElementAt(index)[1]));
        }
    }

    [Theory]
    [InlineData("using Paxos.Actors; class A { object M() => new NotAppliedException(NotAppliedReason.Forming, \"\"); }")]
    [InlineData("using Paxos.Actors; using Paxos.Protocol.Log; class A { NotAppliedReason R => NotAppliedReason.NoQuorum; }")]
    [InlineData("using Paxos.Actors.Clients; class A { object M(Akka.Actor.ActorSystem s) => PaxosClient.For(s); }")]
    [InlineData("global using Paxos.Actors;\n---\nclass A { PaxosSettings Settings => null; }")]
    [InlineData("namespace App { using Paxos.Actors; class A { NodeStatus Status => null; } }")]
    [InlineData("namespace Paxos.Actors.Specs; class A { NodeStatus Status => null; }")]
    [InlineData("using Paxos.Actors; class A { NodeState NodeState => NodeState.Running; }")]
    [InlineData("using Paxos.Actors; class A { bool M(object o) => o is NodeStatus; string N => nameof(PeerStatus); }")]
    [InlineData("using Paxos.Actors;\n/// <summary><see cref=\"PaxosException\"/></summary>\nclass A;")]
    [InlineData("using Paxos.Actors; class A { NodeStatus S => null; }\n---\nnamespace Own; class NodeStatus { NodeStatus Self => this; }")]
    [InlineData("using Paxos.Actors; class A { NodeStatus S => null; }\n---\nusing Paxos.Actors.Monitoring; class B { NodeStatus S => null; }")]
    [InlineData("using Paxos.Actors; class A { MemberStatus S => null; Akka.Cluster.MemberStatus Up => Akka.Cluster.MemberStatus.Up; }")]
    public void A_former_name_gets_an_alias(string files)
    {
        var app = Compile(files);
        Assert.Empty(app.Errors);
        Assert.True(app.HasAliases);
    }

    [Theory]
    [InlineData("using Akka.Cluster; using Paxos.Actors; class A { MemberStatus S => MemberStatus.Up; }")]
    [InlineData("using Paxos.Actors; using MemberStatus = Akka.Cluster.MemberStatus; class A { MemberStatus S => MemberStatus.Up; }")]
    [InlineData("global using NodeStatus = string;\n---\nusing Paxos.Actors; class A { NodeStatus S => \"\"; }")]
    [InlineData("using Paxos.Actors; using Own; class A { int M => NodeState.Own; }\n---\nnamespace Own; class NodeState { public const int Own = 1; }")]
    [InlineData("using Paxos.Actors; class ITransport; class A { ITransport T => new ITransport(); }")]
    [InlineData("using Paxos.Actors; class A<NodeStatus> { NodeStatus S => default; }")]
    [InlineData("using Paxos.Protocol.MultiPaxos; class A { int Kept { get; set; } object M() => new A { Kept = Kept }; }")]
    [InlineData("using Paxos.Protocol.MultiPaxos; class A { void Fetch() { } void Fetch(int i) { Fetch(); } string N => nameof(Fetch); }")]
    [InlineData("using Paxos.Protocol.MultiPaxos; using System.Reflection; class A { object M => Missing.Value; }")]
    [InlineData("using Paxos.Actors; using Paxos.Actors.Exceptions; class A { PaxosException E => null; }")]
    public void An_application_that_compiles_gets_no_alias(string files)
    {
        var app = Compile(files);
        Assert.Empty(app.Errors);
        Assert.False(app.HasAliases);
    }

    [Theory]
    [InlineData("class A { NodeStatus S => null; }")]
    [InlineData("using Paxos.Actors; using GeneratedByAnother; class A { NodeStatus S => null; }")]
    public void A_name_that_may_mean_another_type_gets_no_alias(string files) => Assert.False(Compile(files).HasAliases);

    [Theory]
    [InlineData("using Akka.Cluster; class B { MemberStatus S => MemberStatus.Up; }")]
    [InlineData("using MemberStatus = string;")]
    [InlineData("using static Own; class B { int S => MemberStatus; } static class Own { public const int MemberStatus = 1; }")]
    public void An_alias_never_changes_the_meaning_of_a_name_in_another_file(string other)
    {
        var app = Compile($"using Paxos.Actors; class A {{ MemberStatus S => null; }}\n---\n{other}");
        Assert.False(app.HasAliases);
        Assert.Equal(["PAXOS0002", "CS0246"], app.Errors.Select(error => error.Id));
        Assert.Contains("Write 'Paxos.Actors.Monitoring.MemberStatus' here", app.Errors[0].ToString());
    }

    // Warnings count as errors, except for missing documentation.
    private static (bool HasAliases, Diagnostic[] Errors) Compile(string files)
    {
        var options = new CSharpParseOptions(documentationMode: DocumentationMode.Diagnose);
        var app = CSharpCompilation.Create(
            "App", files.Split("\n---\n").Select(file => CSharpSyntaxTree.ParseText(file, options)), References,
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));
        CSharpGeneratorDriver.Create([new AliasGenerator().AsSourceGenerator()], parseOptions: options)
            .RunGeneratorsAndUpdateCompilation(app, out var result, out var reported);
        return (
            result.SyntaxTrees.Count() > app.SyntaxTrees.Length,
            [.. reported.Concat(result.GetDiagnostics()).Where(found => found.Severity >= DiagnosticSeverity.Warning && found.Id != "CS1591")]);
    }
}
