using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Paxos.Actors.StateMachines;

namespace Paxos.Actors.Tests;

/// <summary>Neither the build's configuration nor a log line changes whether a machine starts, or what its failed commands leave.</summary>
[Trait("Tier", "ci")]
public sealed class BuildConfigurationsTests
{
    private const string Common = """
        using System;
        using System.Collections.Generic;
        using System.Collections.Immutable;
        using System.IO;
        using System.Linq;
        using Paxos.Actors.StateMachines;
        using Paxos.Protocol.Log;

        public sealed class Counter { public int Count; }

        public abstract class Machine() : StateMachine<int, int, int>(0)
        {
            public override int Apply(int command, in Context context)
            {
        #if DEBUG
                GC.KeepAlive(new List<string> { $"A log line for {command}" });
        #endif
                State += command;
                Change();
                Notify("changed", State);
                return command < 0 ? throw new InvalidOperationException() : State + 1000 * Derived;
            }

            public override void Restore(Stream snapshot)
            {
                base.Restore(snapshot);
                Rebuild();
            }

            protected abstract int Derived { get; }
            protected abstract void Rebuild();
            protected abstract void Change();
        }

        """;

    private const string RebuiltList = """
        {
            private List<string> sorted = [];
            protected override int Derived => sorted.Count;
            protected override void Rebuild() => sorted = Enumerable.Repeat("", State).ToList();
            protected override void Change() => Rebuild();
        }
        """;

    private const string CounterByReference = """
        {
            private readonly Counter counter = new();
            protected override int Derived => counter.Count;
            protected override void Rebuild() => counter.Count = State;
            protected override void Change() { ref var count = ref counter.Count; count++; }
        }
        """;

    // The last command adds 1 to 5, or to 4 if the failed command stays. Null: the machine is refused.
    private static readonly (string Name, string Mark, string Body, int? Result)[] Table =
    [
        ("RebuiltList", "", RebuiltList, null),
        ("DeclaredList", "[NoUndo]", RebuiltList, 5005),
        ("MarkedList", "", RebuiltList.Replace("private", "[NotState] private", StringComparison.Ordinal), 6006),
        ("ImmutableIndex", "", RebuiltList.Replace("List", "ImmutableList", StringComparison.Ordinal), 6006),
        ("ByReference", "", CounterByReference, null),
        ("DeclaredReference", "[NoUndo]", CounterByReference, 3005),
        ("InStruct", "", """
            {
                private (int Count, string Name) pair;
                protected override int Derived => pair.Count;
                protected override void Rebuild() => pair.Count = State;
                protected override void Change() { ref var count = ref pair.Count; count++; }
            }
            """, 2006),
    ];

    private static readonly Lazy<System.Reflection.Assembly[]> Builds =
        new(() => [Build(OptimizationLevel.Debug), Build(OptimizationLevel.Release)]);

    public static TheoryData<string> Machines => [.. Table.Select(row => row.Name)];

    [Theory]
    [MemberData(nameof(Machines))]
    public void A_machine_has_the_same_digest_in_Debug_and_Release(string name)
    {
        var expected = Table.Single(row => row.Name == name).Result;

        Assert.All(Create(name), machine => Assert.Equal(expected is null, machine.DataProblems.Any()));
        if (expected is not null)
            Assert.Equal($"{expected}", Assert.Single(Create(name).Select(machine => Run(machine, rules: 14)).Distinct()).Result);
    }

    [Theory]
    [InlineData("DeclaredList")]
    [InlineData("DeclaredReference")]
    public void The_two_builds_differ_under_rules_13(string name) =>
        Assert.Equal(2, Create(name).Select(machine => Run(machine, rules: 13).Digest).Distinct().Count());

    private static IEnumerable<StateMachine<int, int>> Create(string name) =>
        Builds.Value.Select(build => (StateMachine<int, int>)Activator.CreateInstance(build.GetType(name)!)!);

    private static (ulong Digest, string Result) Run(StateMachine<int, int> machine, ulong rules)
    {
        var rig = new MachineRig<int>(machine, rules);
        rig.Apply(5);
        rig.Apply(-1);
        var (last, _) = rig.Apply(1);
        Assert.Single(rig.Replica.Failures);
        return (rig.Replica.Digest, System.Text.Encoding.UTF8.GetString(last.Value.Bytes.Span));
    }

    private static System.Reflection.Assembly Build(OptimizationLevel level)
    {
        var source = Common + string.Concat(Table.Select(row => $"{row.Mark} public sealed class {row.Name} : Machine {row.Body}\n"));
        var syntax = new CSharpParseOptions(preprocessorSymbols: level == OptimizationLevel.Debug ? ["DEBUG"] : []);
        var references = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path));
        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: level);
        using var image = new MemoryStream();
        var result = CSharpCompilation.Create($"{level}", [CSharpSyntaxTree.ParseText(source, syntax)], references, options).Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
        image.Position = 0;
        return AssemblyLoadContext.Default.LoadFromStream(image);
    }
}
