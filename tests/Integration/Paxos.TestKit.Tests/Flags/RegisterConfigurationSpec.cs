using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Primitives;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.Tests.Flags;

[Trait("Tier", "ci")]
public sealed class RegisterConfigurationSpec
{
    private static readonly (string Key, string Value, string Path, string? Expected)[] Values =
    [
        ("app/text", "hello world", "text", "hello world"),
        ("app/empty", "", "empty", ""),
        ("app/quoted", "\"a\\u00e4\"", "quoted", "aä"),
        ("app/quotes", "\"a\" and \"b\"", "quotes", "\"a\" and \"b\""),
        ("app/number", "1.50", "number", "1.50"),
        ("app/flag", "true", "flag", "true"),
        ("app/null", "null", "null", null),
        ("app/share", "//server/share", "share", "//server/share"),
        ("app/bom", "\uFEFFon", "bom", "on"),
        ("app/a/b", "deep", "A:B", "deep"),
        ("app/list", "[1, 2]", "list:1", "2"),
        ("app/doc", "\uFEFF// note\n{ \"x\": { \"y\": 1, }, \"z\": 1 } // end", "doc:x:y", "1"),
        ("app/DOC/z", "2", "doc:z", "2"),
        ("app/Case", "upper", "case", "lower"),
        ("app/case", "lower", "case", "lower"),
        ("app/twice", "{ \"x\": 1, \"X\": 2 }", "twice:x", null),
        ("app/broken", "{ \"x\": 1", "broken:x", null),
        ("app/two", "{ \"x\": 1 }, \"y\": 2", "two:x", null),
        ("apple", "other", "le", null),
        ("app/pAXOS/Node", "evil", "Paxos:Node", "a"),
        ("app", "{ \"top\": 1, \"paxos\": { \"Join\": 1 }, \"PAXOS:Insecure\": true }", "top", "1"),
    ];

    [Fact]
    public Task Each_kind_of_value_has_a_defined_result() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, Configure);
        foreach (var (key, value, _, _) in Values)
            await FlagApp.SetAsync(cluster, key, value);
        await cluster.RestartAsync("a");
        await cluster.ReadyAsync();
        var settings = cluster.ServicesOf("a").GetRequiredService<IConfiguration>();
        Assert.All(Values, row => Assert.Equal(row.Expected, settings[row.Path]));
        Assert.Equal("Node", Assert.Single(settings.GetSection("Paxos").GetChildren()).Key);
        Assert.All(["'app/broken'", "'app/twice'", "overrides 'app/Case'", "'app' cannot set"], text => AssertLogged(cluster, "a", text));
    });

    [Theory]
    [InlineData("Paxos")]
    [InlineData("paxos:Database")]
    [InlineData(":PAXOS")]
    public void The_section_of_Paxos_is_refused(string section) =>
        Assert.Throws<ArgumentException>(() => Host.CreateEmptyApplicationBuilder(null).AddPaxosConfiguration("app/", section));

    [Theory]
    [InlineData("a")]
    [InlineData("client")]
    public Task Reloads_outlast_failing_callbacks_malformed_documents_and_outages(string name) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 2, Configure);
        await cluster.StartAppAsync("client", Configure);
        var (settings, reloads) = (cluster.ServicesOf(name).GetRequiredService<IConfiguration>(), 0);
        using var callback = ChangeToken.OnChange(settings.GetReloadToken, () => throw new FormatException($"Reload {++reloads}"));

        await FlagApp.SetAsync(cluster, "app/doc", "{ \"x\": 1 }");
        await cluster.UntilAsync(() => settings["doc:x"] == "1", "the document has arrived");
        await FlagApp.SetAsync(cluster, "app/doc", "{ \"x\": ");
        await FlagApp.SetPairAsync(cluster["a"].Registers, 7);
        await cluster.UntilAsync(() => settings["left"] == "7", "the transaction has arrived");
        await cluster.CrashAsync("b");
        await Task.Delay(TimeSpan.FromMinutes(1));
        Assert.Equal(("1", "7", 2), (settings["doc:x"], settings["right"], reloads));
        Assert.All(["'app/doc'", "failed to handle a change"], text => AssertLogged(cluster, name, text));

        cluster.Start("b");
        await cluster.ReadyAsync();
        await cluster["a"].Registers.DeleteAsync("app/doc");
        await cluster.UntilAsync(() => !settings.GetSection("doc").Exists(), "the document is gone");
    });

    private static void Configure(IHostApplicationBuilder app) => FlagApp.AddPaxos(app.AddPaxosConfiguration("app"));

    private static void AssertLogged(SimulatedCluster cluster, string name, string text) =>
        Assert.Contains(cluster.LogOf(name), line => $"{line.Message}".Contains(text, StringComparison.Ordinal));
}
