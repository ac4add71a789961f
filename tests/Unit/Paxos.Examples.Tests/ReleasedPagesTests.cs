using Paxos.ReleasedPages;
using Xunit.Sdk;

namespace Paxos.Examples.Tests;

/// <summary>The C# of the last release's user pages compiles with this build, once the upgrade steps are applied to it.</summary>
[Trait("Tier", "ci")]
[Trait("Gate", "compatibility")]
public sealed class ReleasedPagesTests : IDisposable
{
    private const string Page = "docs/guide/leases.md";

    private readonly ReleasedManual released = new();

    private Manual Manual => new(released.Root);

    public void Dispose() => released.Dispose();

    [Fact]
    public async Task Each_block_compiles()
    {
        await released.InitializeAsync();

        Assert.Contains(Page, Manual.PagesWithBlocks);
        Assert.All(Manual.PagesWithBlocks, page => BlockTests.AssertCompiles(Manual, page));
        // Readers copy this one without the global usings.
        Compiler.AssertCompiles(Compiler.WebUsings, Manual.Blocks("README.md")[0]);
    }

    [Fact]
    public async Task A_block_with_a_removed_member_fails_the_gate_until_a_step_replaces_the_member()
    {
        // The first step only makes a page with a member that this build lacks.
        var steps = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "tests/System/Compatibility/upgrade-steps.toml"))
            + "\n[[step]]\nchangelog = 'Call'\nedits = [['\\.DecideAsync\\(', '.RemovedAsync(']]\n";
        var entries = "- Call `DecideAsync` instead of `RemovedAsync`.\n"
            + Manual.Today.Read("docs/reference/changelog.md").Split("\n## ")[1];
        await released.InitializeAsync(steps, entries);
        Assert.Contains("RemovedAsync", Assert.ThrowsAny<XunitException>(() => BlockTests.AssertCompiles(Manual, "README.md")).Message);

        await released.InitializeAsync($"{steps}[[step]]\nchangelog = 'instead of'\nedits = [['RemovedAsync', 'DecideAsync']]", entries);
        BlockTests.AssertCompiles(Manual, "README.md");
    }

    [Theory]
    [InlineData("changelog = 'Use another'\ngone = ['IPaxos']", "- `IPaxos` is gone.", "has no entry")]
    [InlineData("changelog = 'Use another'\ngone = ['IPaxos']", "\n## 0.1.0\n- Use another than `IPaxos`.", "has no entry")]
    [InlineData("changelog = ''\ngone = ['IPaxos']", "- `IPaxos` is gone.", "has no entry")]
    [InlineData("changelog = 'Use another'\ngone = ['IPaxos']", "- Use another `IPaxosClient` than IPaxos.", "does not name `IPaxos`")]
    [InlineData("changelog = 'Use another'\nedits = [['NoSuchName', 'x']]", "- Use another.", "changes nothing")]
    [InlineData("changelog = 'Use another'\nedits = [['(', 'x']]", "- Use another.", "is malformed")]
    [InlineData("changelog = 'Use another'\nedits = ['ab', 'cd']", "- Use another.", "a list of pairs")]
    [InlineData("changelog = 'Use another'\nedit = [['a', 'b']]", "- Use another.", "has no other key")]
    [InlineData("gone = ['IPaxos']", "- `IPaxos` is gone.", "A step needs")]
    public async Task A_wrong_step_fails_the_gate(string step, string entries, string says) => Assert.Contains(
        says, (await Assert.ThrowsAnyAsync<XunitException>(() => released.InitializeAsync($"[[step]]\n{step}", entries))).Message);
}
