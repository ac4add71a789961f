using Microsoft.CodeAnalysis.CSharp;

namespace Paxos.Verification.Tests.SeededBugs;

public sealed class EditTests
{
    private static readonly Edit OffByOne = new("Quorum.Holds", "count > voters / 2", "count >= voters / 2");

    [Fact]
    public void Every_seeded_bug_has_its_place_in_the_product() => Assert.All(
        SeededBug.All,
        bug => Assert.Contains(bug.Changes, change => !change.Value.IsEquivalentTo(change.Key.Tree) && !change.Value.GetDiagnostics().Any()));

    [Theory]
    [InlineData("namespace A; class Quorum { bool Holds() => count > voters / 2; }")]
    [InlineData("namespace B.C { class Outer { class Quorum { bool Holds() =>\n count // a majority\n > voters/2; } } }")]
    [InlineData("class Quorum { bool Holds(int x) => false; bool Other() => count > voters / 2; bool Holds() => count > voters / 2; }")]
    public void An_edit_finds_its_place_in_any_file_namespace_and_layout(string code)
    {
        var moved = File(code);

        var (file, changed) = Assert.Single(Edit.ApplyAll([OffByOne], [File("class NoQuorum { bool Holds() => count > voters / 2; }"), moved]));

        Assert.Same(moved, file);
        var operation = Assert.Single(changed.GetRoot().DescendantNodes(), node => node.RawKind == (int)SyntaxKind.GreaterThanOrEqualExpression);
        Assert.StartsWith("bool Holds()", operation.Parent!.Parent!.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("class Votes { bool Suffice() => count > voters / 2; }", "There is no symbol Quorum.Holds. The snippet is in Votes.Suffice.")]
    [InlineData("class Quorum { bool Holds() => discount > voters / 2; }", "Quorum.Holds does not contain the old snippet. Write the same bug")]
    [InlineData("class Quorum { bool Holds() => count > voters / 2 && count > voters / 2; }", "The old snippet occurs 2 times in Quorum.Holds.")]
    public void An_edit_without_exactly_one_place_says_what_to_do(string code, string message)
    {
        var error = Assert.Throws<InvalidDataException>(() => Edit.ApplyAll([OffByOne], [File(code)]));

        Assert.StartsWith(message, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_empty_new_snippet_deletes_the_old_one() => Assert.Equal(
        [new Edit("A.B", "x();", ""), new Edit("A.C", "y();", "z();")],
        Edit.ParseAll(["Breaks: Promise", "", "Symbol: A.B", "Old:", "    x();", "New:", "", "Symbol: A.C", "Old:", "    y();", "New:", "    z();"]));

    [Theory]
    [InlineData("Breaks: Promise")]
    [InlineData("Symbol: A.B\nOld:\n    x();")]
    [InlineData("Symbol: A.B\nNew:\n    x();")]
    public void An_incomplete_edit_is_refused(string text) => Assert.Throws<InvalidDataException>(() => Edit.ParseAll(text.Split('\n')));

    private static SourceFile File(string code) => new("Any", SourceFile.Parse(code));
}
