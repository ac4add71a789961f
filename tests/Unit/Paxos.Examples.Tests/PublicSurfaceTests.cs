using System.Reflection;
using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;

namespace Paxos.Examples.Tests;

/// <summary>The packages export only what users need, and their interfaces hide no behavior.</summary>
public sealed class PublicSurfaceTests
{
    // One project cannot use both versions of xUnit. Paxos.TestKit.Xunit3 has the source of Paxos.TestKit.Xunit2.
    private static readonly Type[] Exported =
    [
        .. from project in Directory.GetDirectories(Path.Combine(Repository.Root, "src"), "Paxos.*")
           let library = Path.Combine(AppContext.BaseDirectory, $"{Path.GetFileName(project)}.dll")
           where File.Exists(library)
           from type in Assembly.LoadFrom(library).GetExportedTypes()
           where !type.IsSpecialName && !type.Name.Contains('<', StringComparison.Ordinal)
           select type,
    ];

    [Fact]
    [Trait("Tier", "ci")]
    public void Each_public_type_is_in_a_user_page_or_a_sample_or_is_needed_by_one_that_is()
    {
        var code = UserCode.Of(Manual.Today);
        var shown = Exported.Where(type => code.Exists(each => each.Shows(type))).ToList();
        var needless = Exported.Except(Signatures.Closure(shown, Exported)).Select(type => type.FullName).ToList();

        Assert.Contains(typeof(IPaxos), shown);
        Assert.True(needless.Count == 0, $"Make these types internal, or show them in a user page:\n{string.Join('\n', needless)}");
    }

    [Fact]
    public void No_public_interface_has_a_default_body()
    {
        var methods = Exported.Where(type => type.IsInterface)
            .SelectMany(type => type.GetMethods(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic))
            .ToList();

        Assert.Contains(methods, method => method.DeclaringType == typeof(IStateMachineClient<,>));
        // A decorator that lacked such a method would compile, and would change the meaning of the call.
        Assert.Empty(methods.Where(method => !method.IsAbstract).Select(method => $"{method.DeclaringType}.{method.Name}"));
    }

    [Theory]
    [InlineData("`Paxos.Protocol` has `Value`", true)]
    [InlineData("```csharp\nusing Paxos.Protocol;\nValue value;\n```", true)]
    [InlineData("`Paxos.Protocol` has a Value", false)]
    [InlineData("`Paxos.Protocol` has `ValueTask` and `MaxValue`", false)]
    [InlineData("`Paxos.Protocol` has `item.Value`", false)]
    [InlineData("`Paxos.Protocol.Log` has `Value`", false)]
    [InlineData("```csharp\nusing Paxos.Protocol;\nrecord Value(int Number);\n```", false)]
    [InlineData("```csharp\nusing Paxos.Protocol;\nWrite(\"Value\"); // Value\n```", false)]
    [InlineData("`Paxos.Protocol`\n```\nValue\n```", false)]
    public void A_page_shows_a_type_only_if_its_code_has_the_name_and_the_namespace(string page, bool isShown) =>
        Assert.Equal(isShown, UserCode.OfPage(page, globalUsings: "").Shows(typeof(Protocol.Value)));

    [Fact]
    public void A_type_needs_the_types_of_its_public_signatures_and_no_others()
    {
        var needed = Signatures.Closure([typeof(RegisterBatch)], Exported);

        Type[] expected =
        [
            typeof(RegisterBatch), typeof(RegisterEvent), typeof(RegisterEventKind), typeof(WatchPosition), typeof(WatchPositionConverter),
        ];
        Assert.Equal(expected, needed.OrderBy(type => type.Name, StringComparer.Ordinal));
    }
}
