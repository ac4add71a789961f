using Paxos.ReleasedPages;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>This build has all that the last release has documented, unless an upgrade step removes it. It may have more.</summary>
[Collection(Processes.OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
[Trait("Gate", "compatibility")]
public sealed class SurfaceTests(SurfaceTests.Release release) : IClassFixture<SurfaceTests.Release>
{
    [Fact]
    public async Task Nothing_that_the_release_has_documented_is_gone_without_an_upgrade_step()
    {
        using var scratch = new TemporaryDirectory();
        using var manual = new ReleasedManual();
        await manual.InitializeAsync();

        var missing = Surface.Missing(release.Lines, await Surface.OfThisBuildAsync(scratch.Path), manual.Gone);

        Assert.True(
            missing.Count == 0,
            "The last release has documented the following, and this build lacks it. Restore it, or add an upgrade step as "
            + $"tests/System/Compatibility/README.md says.\n{string.Join('\n', missing)}");
    }

    [Theory]
    [InlineData("package", "Paxos.TestKit.Hosting")]
    [InlineData("namespace", "Paxos.Actors.Members")]
    [InlineData("type", "RetirementRefusedException")]
    [InlineData("member", "WatchBatchesAsync")]
    [InlineData("member", "Contended")]
    [InlineData("member", "ExceptionType")]
    [InlineData("command", "paxos journal move")]
    [InlineData("flag", "--dry-run")]
    [InlineData("variable", "PAXOS_LOCK_TOKEN")]
    [InlineData("setting", "paxos.hearing.patience")]
    [InlineData("setting", "paxos.members.ID.roles")]
    [InlineData("route", "DELETE /v1/fences")]
    [InlineData("route", "ttl")]
    [InlineData("metric", "paxos_log_chosen_slot")]
    [InlineData("metric", "paxos_stage")]
    [InlineData("metric", "paxos.lease.held")]
    public async Task A_removed_name_fails_the_gate_unless_a_step_names_it(string kind, string name)
    {
        using var manual = new ReleasedManual();
        await manual.InitializeAsync($"[[step]]\nchangelog = 'Do without'\ngone = ['{name}']", $"- Do without `{name}`.");
        var build = release.Lines.Where(line => !Surface.Names(line, name)).ToList();

        Assert.Contains(Surface.Missing(release.Lines, build, gone: []), line => line.StartsWith($"{kind} ", StringComparison.Ordinal));
        Assert.Empty(Surface.Missing(release.Lines, build, manual.Gone));
    }

    [Theory]
    [InlineData("Paxos.Actors.Exceptions", "type RetirementRefusedException")]
    [InlineData("CommandFailedException", "member ExceptionType")]
    [InlineData("paxos.hearing", "setting paxos.hearing.patience")]
    [InlineData("--dry", "flag paxos delete --dry-run")]
    public void A_step_covers_no_other_name(string gone, string removed) =>
        Assert.Equal([removed], Surface.Missing(release.Lines, release.Lines.Except([removed]), [gone]));

    [Theory]
    [InlineData("EquatableArray")]
    [InlineData("WatchPositionConverter")]
    [InlineData("PaxosHostingExtensions")]
    public void A_public_name_that_no_page_shows_may_go(string name)
    {
        Assert.Contains(ApiSurface.All(release.Root), line => Surface.Names(line, name));
        Assert.DoesNotContain(release.Lines, line => Surface.Names(line, name));
    }

    /// <summary>The surface of the last release, from its pages as they were released.</summary>
    public sealed class Release : IAsyncLifetime, IDisposable
    {
        private readonly ReleasedManual manual = new();

        public string Root => manual.Root;

        public IReadOnlySet<string> Lines { get; private set; } = new HashSet<string>();

        public async Task InitializeAsync()
        {
            using var scratch = new TemporaryDirectory();
            await manual.InitializeAsync(steps: "", entries: "");
            Lines = await Surface.OfReleaseAsync(manual.Root, scratch.Path);
        }

        public Task DisposeAsync() => Task.CompletedTask;

        public void Dispose() => manual.Dispose();
    }
}
