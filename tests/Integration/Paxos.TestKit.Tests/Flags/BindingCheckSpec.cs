using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.Tests.Flags;

/// <summary>Which values are bad. The rows also pin what the check assumes about the binder of .NET.</summary>
[Trait("Tier", "ci")]
public sealed class BindingCheckSpec
{
    private const string Good = """{ "Login": true, "Pay": { "Limit": 5 }, "Ports": [1], "Tenants": { "acme": { "Limit": 2 } } }""";

    private static readonly (string Key, string Value)[] BadValues =
    [
        ("", ""), ("", " \n"), ("", "null"), ("", "true"), ("", "[]"), ("", "[1]"), ("", "\"Login\": true"), ("", "login: true"),
        ("", "// a note { \"Login\": true }"), ("", """{ "Login": true"""), ("", """{ "Login": "yes" }"""), ("", """{ "Ports": [null] }"""),
        ("", """{ "Login": {} }"""), ("", """{ "Login": [true] }"""), ("", """{ "Login": { "On": true } }"""), ("", """{ "Pay": "off" }"""),
        ("", """{ "Pay": "" }"""), ("", """{ "Pay": [5] }"""), ("", """{ "Ports": 1 }"""), ("", """{ "Ports": [1, "two"] }"""),
        ("", """{ "Ports": [[1]] }"""), ("", """{ "Tenants": { "acme": 2 } }"""), ("", """{ "Tenants": { "acme": { "Limit": "two" } } }"""),
        ("", """{ "Days": { "Funday": 1 } }"""), ("", """{ "Name": { "First": "a" } }"""), ("", """{ "Ranges": [{ "From": 1 }] }"""),
        ("/Login", ""), ("/Login", "null"), ("/Optional/On", "true"), ("/Pay", "5"), ("/Pay", ""), ("/Pay/Limit", "6O"), ("/Ports/1", "x"),
        ("/Tenants/bolt", "null"), ("/Tenants/bolt/Limit", "x"), ("/Days/Funday", "1"), ("/Pay/Even", "1"),
    ];

    private static readonly (string Key, string Value)[] GoodValues =
    [
        ("", "{}"), ("", """{ "Newer": { "a": [1] }, "Pay": { "Newer": 1 } }"""), ("", """{ "Pay": null, "Ports": null, "Name": null }"""),
        ("", """{ "Ports": [], "Tenants": {}, "Pay": {} }"""), ("", """{ "Optional": null, "Ranges": [{ "From": 1, "To": 2 }] }"""),
        ("/Name", ""), ("/Name", "null"), ("/Optional", "null"), ("/Days/monday", "1"), ("/Tenants/bolt", "{}"), ("/Unbound", "any text"),
        ("/Ports", "[]"), ("/Pay/Even", "2"),
    ];

    [Theory]
    [InlineData("Configure")]
    [InlineData("BindConfiguration")]
    [InlineData("a function with the configuration")]
    [InlineData("a class with the configuration")]
    [InlineData("a function that is validated on start")]
    public Task A_bad_value_changes_nothing_and_keeps_a_new_copy_waiting(string style) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app => Configure(app, style));
        foreach (var (key, value) in BadValues)
        {
            await WriteAsync(cluster, "", Good);
            var before = OptionsOf(cluster, "a");
            await WriteAsync(cluster, key, value);

            var copy = $"copy{Array.IndexOf(BadValues, (key, value))}";
            await cluster.StartAppAsync(copy, app => Configure(app, style));

            var (running, started) = (await FlagApp.HealthAsync(cluster, "a"), await FlagApp.HealthAsync(cluster, copy));
            Assert.Equal((key, value, before), (key, value, OptionsOf(cluster, "a")));
            Assert.Equal((key, value, HealthStatus.Degraded, HealthStatus.Unhealthy), (key, value, running.Status, started.Status));
            Assert.Contains($"'shop{key}'", running.Description, StringComparison.Ordinal);
            await cluster.CrashAsync(copy);
            await cluster["a"].Registers.DeleteAsync($"shop{key}");
        }
        foreach (var (key, value) in GoodValues)
        {
            await WriteAsync(cluster, key, value);
            Assert.Equal((key, value, ""), (key, value, string.Concat(cluster["a"].Status.Notices)));
        }
    });

    [Theory]
    [InlineData("off")]
    [InlineData("")]
    [InlineData("[1]")]
    public Task A_value_that_is_no_document_is_bad_above_the_section_of_options(string value) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app =>
        {
            FlagApp.AddPaxos(app.AddPaxosConfiguration("shop", "Shop"));
            app.Services.AddOptions<Tenant>().BindConfiguration("Shop:Pay");
        });
        await WriteAsync(cluster, "", Good);

        await WriteAsync(cluster, "", value);

        Assert.Equal(5, cluster.ServicesOf("a").GetRequiredService<IOptionsMonitor<Tenant>>().CurrentValue.Limit);
    });

    [Fact]
    public Task Code_that_enumerates_settings_or_takes_both_forms_finds_no_bad_value() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app =>
        {
            FlagApp.AddPaxos(app.AddPaxosConfiguration("shop", "Shop"));
            app.Services.AddOptions<List<string?>>().Configure<IConfiguration>((seen, all) =>
            {
                seen.AddRange(all.GetSection("Shop:Levels").AsEnumerable().Select(setting => setting.Value));
                seen.Add(all["Shop:Flag"] ?? all["Shop:Flag:On"]);
                seen.Add($"{all.GetSection("Shop:Extra").Exists()}");
            });
        });

        await WriteAsync(cluster, "", """{ "Levels": { "a": "debug", "b": [] }, "Flag": true, "Extra": { "Unread": 1 } }""");
        await WriteAsync(cluster, "/Flag", """{ "On": false }""");

        Assert.Empty(cluster["a"].Status.Notices);
        Assert.Equal("False", cluster.ServicesOf("a").GetRequiredService<IConfiguration>()["Shop:Flag:On"]);
    });

    [Fact]
    public Task A_property_that_is_null_overrides_nothing() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app =>
        {
            app.Configuration.AddInMemoryCollection([new("Shop:Login", "true")]);
            Configure(app, "Configure");
        });

        await WriteAsync(cluster, "", """{ "Login": null, "Name": null, "Optional": 1 }""");

        Assert.StartsWith("""{"Login":true,"Name":"shop","Optional":1,""", OptionsOf(cluster, "a"), StringComparison.Ordinal);
    });

    [Fact]
    public Task Registers_that_bind_only_together_count_when_all_are_there() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app => Configure(app, "Configure"));
        await WriteAsync(cluster, "/Ranges/0/From", "1");
        Assert.Contains("'To'", Assert.Single(cluster["a"].Status.Notices), StringComparison.Ordinal);

        await WriteAsync(cluster, "/Ranges/0/To", "2");

        Assert.Contains("""[{"From":1,"To":2}]""", OptionsOf(cluster, "a"), StringComparison.Ordinal);
        Assert.Empty(cluster["a"].Status.Notices);
    });

    [Fact]
    public Task An_item_that_another_source_has_spoiled_is_not_blamed_on_a_register() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app =>
        {
            app.Configuration.AddInMemoryCollection([new("Shop:Tenants:old:Limit", "many")]);
            Configure(app, "Configure");
        });

        await WriteAsync(cluster, "", Good);

        Assert.Contains("acme", OptionsOf(cluster, "a"), StringComparison.Ordinal);
        Assert.Empty(cluster["a"].Status.Notices);
    });

    [Fact]
    public Task Options_that_show_themselves_late_throw_instead_of_dropping_an_item() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app => Configure(app, "a function"));
        await WriteAsync(cluster, "/Ports", """[1, "two"]""");

        var failure = Assert.Throws<InvalidOperationException>(() => OptionsOf(cluster, "a"));
        Assert.Contains("'shop/Ports'", failure.Message, StringComparison.Ordinal);

        await WriteAsync(cluster, "/Ports", "[1, 2]");
        Assert.Contains("[1,2]", OptionsOf(cluster, "a"), StringComparison.Ordinal);
        Assert.Empty(cluster["a"].Status.Notices);
    });

    private static async Task WriteAsync(SimulatedCluster cluster, string key, string value)
    {
        await FlagApp.SetAsync(cluster, $"shop{key}", value);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
    }

    private static string OptionsOf(SimulatedCluster cluster, string name) =>
        JsonSerializer.Serialize(cluster.ServicesOf(name).GetRequiredService<IOptionsFactory<Shop>>().Create(Options.DefaultName));

    private static void Configure(IHostApplicationBuilder app, string style)
    {
        FlagApp.AddPaxos(app.AddPaxosConfiguration("shop", "Shop"));
        app.Services.AddHealthChecks();
        var options = app.Services.AddOptions<Shop>();
        _ = style switch
        {
            "Configure" => app.Services.Configure<Shop>(app.Configuration.GetSection("Shop")),
            "BindConfiguration" => options.BindConfiguration("Shop").Services,
            "a function with the configuration" => options.Configure<IConfiguration>((shop, all) => all.Bind("Shop", shop)).Services,
            "a class with the configuration" => app.Services.ConfigureOptions<ShopSetup>(),
            "a function" => options.Configure(shop => app.Configuration.Bind("Shop", shop)).Services,
            _ => options.Configure(shop => app.Configuration.Bind("Shop", shop)).ValidateOnStart().Services,
        };
    }

    private sealed class ShopSetup(IConfiguration settings) : IConfigureOptions<Shop>
    {
        public void Configure(Shop options) => settings.Bind("Shop", options);
    }

    private sealed class Shop
    {
        public bool Login { get; set; }

        public string? Name { get; set; } = "shop";

        public int? Optional { get; set; }

        public Tenant Pay { get; set; } = new();

        public List<int> Ports { get; set; } = [];

        public Dictionary<string, Tenant> Tenants { get; set; } = [];

        public Dictionary<DayOfWeek, int> Days { get; set; } = [];

        public Interval[] Ranges { get; set; } = [];
    }

    private sealed record Interval(int From, int To);

    private sealed class Tenant
    {
        public int Limit { get; set; }

        public int Even { get; set => field = value % 2 == 0 ? value : throw new ArgumentException("It is odd.", nameof(value)); }
    }
}
