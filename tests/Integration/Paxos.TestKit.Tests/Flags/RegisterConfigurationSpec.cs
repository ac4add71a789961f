using System.Text;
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
        ("app/echo", "hi\n", "echo", "hi"),
        ("app/lines", "a\r\n\r\n", "lines", "a\r\n"),
        ("app/kept", "\"hi\\n\"\n", "kept", "hi\n"),
        ("app/surrogate", "\"\\ud800\"", "surrogate", null),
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
        ("apples", "{ broken", "les", null),
        ("app/pAXOS/Node", "evil", "Paxos:Node", "a"),
        ("app", "{ \"top\": 1, \"paxos\": { \"Join\": 1 }, \"PAXOS:Insecure\": true }", "top", "1"),
    ];

    [Fact]
    public Task Each_kind_of_value_has_a_defined_result() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, Configure);
        foreach (var (key, value, _, _) in Values)
            await FlagApp.SetAsync(cluster, key, value);
        await cluster["a"].Registers.WriteAsync("app/wide", Encoding.Unicode.GetBytes("\uFEFF{ \"x\": \"ä\" }\r\n"));
        await cluster["a"].Registers.WriteAsync("app/big", Encoding.BigEndianUnicode.GetBytes("\uFEFFä\r\n"));
        await cluster["a"].Registers.WriteAsync("app/latin", Encoding.Latin1.GetBytes("ä"));
        await cluster["a"].Registers.WriteAsync("app/marked", (byte[])[.. Encoding.UTF8.Preamble, 0xE4]);
        await FlagApp.SetAndAwaitAsync(cluster, "app/last", "1");
        var settings = cluster.ServicesOf("a").GetRequiredService<IConfiguration>();
        Assert.All(Values, row => Assert.Equal(row.Expected, settings[row.Path]));
        Assert.Equal("Node", Assert.Single(settings.GetSection("Paxos").GetChildren()).Key);
        Assert.All(["'app/broken'", "'app/twice'", "overrides 'app/Case'", "'app' cannot set"], text => AssertLogged(cluster, "a", text));
        Assert.Equal(("ä", "ä", null, null), (settings["wide:x"], settings["big"], settings["latin"], settings["marked"]));
        var log = string.Join('\n', cluster.LogOf("a").Select(line => line.Message));
        Assert.Matches(@"'app/broken' is bad.*LineNumber.*begins with \[ or \{ needs JSON quotes", log);
        Assert.Matches("'app/latin' is bad.*neither UTF-8", log);
        Assert.DoesNotMatch("apples|ConfigurationValue", log);
    });

    [Fact]
    public Task An_array_replaces_the_array_of_earlier_sources() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app =>
        {
            app.Configuration.AddInMemoryCollection(
                Enumerable.Range(0, 3).Select(i => KeyValuePair.Create($"shop:hosts:{i}", (string?)$"d{i}")));
            Configure(app);
        });
        var settings = cluster.ServicesOf("a").GetRequiredService<IConfiguration>();
        (string Key, string Value, string[] Expected)[] steps =
        [
            ("app", "[]", ["d0", "d1", "d2"]),
            ("app/shop", "{ \"hosts\": { \"0\": \"x\" } }", ["x", "d1", "d2"]),
            ("app/shop", "{ \"HOSTS\": [\"x\"] }", ["x"]),
            ("app/shop", "{ \"hosts\": [\"x\", \"y\"] }", ["x", "y"]),
            ("app/shop/hosts", "[]", []),
            ("app/shop/hosts", "[\"z\"]", ["z"]),
            ("app/shop/hosts/1", "w", ["z", "w"]),
        ];
        foreach (var (key, value, expected) in steps)
        {
            await FlagApp.SetAndAwaitAsync(cluster, key, value);
            Assert.Equal(expected, settings.GetSection("shop:hosts").GetChildren().Select(host => host.Value));
            Assert.Equal((expected.ElementAtOrDefault(2), "a"), (settings["shop:hosts:2"], settings["Paxos:Node"]));
        }
        await FlagApp.SetAndAwaitAsync(cluster, "app/pairs", "[{ \"left\": 1 }]");
        var pair = new Pair { Right = 7 };
        settings.Bind("pairs:0", pair);
        Assert.Equal((1, 7), (pair.Left, pair.Right));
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
        await cluster.LeaderAsync();
        await cluster["a"].Registers.DeleteAsync("app/doc");
        await cluster.ReadyAsync();
        await cluster.UntilAsync(() => !settings.GetSection("doc").Exists(), "the document is gone");
    });

    [Theory]
    [InlineData("false", "false", "")]
    [InlineData("{ \"new\": 1 }", null, "new old")]
    [InlineData("{ \"old\": false }", null, "old")]
    [InlineData("", "", "old")]
    [InlineData("null", null, "old")]
    [InlineData("{ bad", "earlier", "old")]
    public Task A_register_overrides_earlier_sources_whole(string value, string? text, string keys) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app =>
        {
            app.Configuration.AddInMemoryCollection([new("x", "earlier"), new("x:old:deep", "1")]);
            Configure(app);
        });
        var section = cluster.ServicesOf("a").GetRequiredService<IConfiguration>().GetSection("x");

        await FlagApp.SetAndAwaitAsync(cluster, "app/x", value);

        Assert.Equal((text, keys), (section.Value, string.Join(' ', section.GetChildren().Select(child => child.Key))));
        Assert.Equal(value.Contains("false", StringComparison.Ordinal) ? null : "1", section["old:deep"]);
    });

    [Fact]
    public Task A_register_beyond_the_budget_of_all_is_bad_until_there_is_room() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, Configure, "paxos.configuration-bytes = 300000");
        var settings = cluster.ServicesOf("a").GetRequiredService<IConfiguration>();
        var (items, longKey) = ($"[{string.Join(',', new int[1000])}]", new string('k', 200));

        await FlagApp.SetAsync(cluster, $"app/{longKey}", items);
        await FlagApp.SetAsync(cluster, "app/first", items);
        await FlagApp.SetAndAwaitAsync(cluster, "app/second", items);

        Assert.Equal((null, "0", null), (settings[$"{longKey}:0"], settings["first:0"], settings["second:0"]));
        AssertLogged(cluster, "a", "'app/second' is bad, so the configuration ignores this write. The settings of all registers");
        await FlagApp.SetAndAwaitAsync(cluster, "app/first", "[]");
        Assert.Equal((null, "0"), (settings[$"{longKey}:0"], settings["second:0"]));
    });

    [Theory]
    [InlineData("db/orders", "production", "'app/db/orders' comes too late for 'db:orders'")]
    [InlineData("db", "{ \"Orders\": \"production\" }", "'app/db' comes too late for 'db:Orders'")]
    [InlineData("db/orders", "laptop", null)]
    [InlineData("db/other", "production", null)]
    [InlineData("levels/shop", "debug", "too late for 'levels:shop'")]
    [InlineData("levels", "{ \"shop\": \"debug\" }", "too late for 'levels:shop'")]
    [InlineData("followed", "1", null)]
    [InlineData("FeatureManagement/beta", "false", "does not change the feature 'Beta'")]
    [InlineData("FeatureManagement/alpha", "false", null)]
    public Task A_register_without_effect_is_reported(string key, string value, string? notice) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app =>
        {
            IConfiguration settings = app.Configuration;
            app.Configuration.AddInMemoryCollection([new("db:orders", "laptop"), new("feature_management:feature_flags:0:id", "Beta")]);
            Configure(app);
            _ = (settings["db:orders"], settings["followed"], settings.GetSection("levels").GetChildren());
            ChangeToken.OnChange(settings.GetReloadToken, () => _ = settings["followed"]);
        });

        await FlagApp.SetAndAwaitAsync(cluster, $"app/{key}", value);

        if (notice is not null)
        {
            AssertLogged(cluster, "a", notice);
            Assert.Contains(notice, Assert.Single(cluster["a"].Status.Notices), StringComparison.Ordinal);
            await cluster["a"].Registers.DeleteAsync($"app/{key}");
        }
        await FlagApp.SetAndAwaitAsync(cluster, "app/later", "1");
        Assert.Empty(cluster["a"].Status.Notices);
    });

    private static void Configure(IHostApplicationBuilder app) => FlagApp.AddPaxos(app.AddPaxosConfiguration("app"));

    private static void AssertLogged(SimulatedCluster cluster, string name, string text) =>
        Assert.Contains(cluster.LogOf(name), line => $"{line.Message}".Contains(text, StringComparison.Ordinal));
}
