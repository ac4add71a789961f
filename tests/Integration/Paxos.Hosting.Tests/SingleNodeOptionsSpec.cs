using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;

namespace Paxos.Hosting.Tests;

/// <summary>
/// The settings for F5 and for tests are added to those for production. The node then reaches nothing of production, which is a port that
/// counts its connections, and a folder that stays empty.
/// </summary>
public sealed class SingleNodeOptionsSpec : IDisposable
{
    private const string All = "all options";

    private static readonly Dictionary<string, string?> ForTests = new() { ["SingleNode"] = "true", ["TemporaryData"] = "true" };

    private readonly TemporaryDirectory directory = new();
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);

    public SingleNodeOptionsSpec()
    {
        listener.Start();
        Directory.CreateDirectory(Folder);
    }

    public static TheoryData<string, bool> EachOption =>
        [.. OtherOptions.SelectMany(option => new (string, bool)[] { (option, false), (option, true) })];

    private static IEnumerable<string> OtherOptions =>
        typeof(PaxosOptions).GetProperties().Select(option => option.Name).Except(["SingleNode", "TemporaryData"]);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string Folder => directory["production"];

    private string Database => $"Data Source={Path.Combine(Folder, "shop.db")}";

    // As in appsettings.Development.json of the guide.
    private Dictionary<string, string?> ForF5 => new()
    {
        ["SingleNode"] = "true",
        ["DataDirectory"] = directory["data-dev"],
        ["Database:Provider"] = "",
        ["Database:ConnectionString"] = "",
    };

    public void Dispose()
    {
        listener.Dispose();
        directory.Dispose();
    }

    [Fact]
    public void Each_option_has_a_value_for_production() => Assert.All(OtherOptions, option => Assert.NotNull(Production(option)));

    [Fact]
    public Task Temporary_data_ignores_all_options_of_production() => A_single_node_reaches_nothing_of_production(All, isTemporary: true);

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_settings_for_F5_turn_all_options_of_production_off() =>
        A_single_node_reaches_nothing_of_production(All, isTemporary: false);

    [Theory]
    [MemberData(nameof(EachOption))]
    [Trait("Tier", "nightly")]
    public async Task A_single_node_reaches_nothing_of_production(string option, bool isTemporary)
    {
        var production = (option == All ? OtherOptions : [option]).SelectMany(each => Production(each)!).ToDictionary();

        var (data, _) = await CountAsync([production, isTemporary ? ForTests : ForF5]);

        AssertProductionIsUntouched();
        Assert.Equal(!isTemporary, Directory.Exists(data));
    }

    [Theory]
    [InlineData("paxos.journal.connection-string = \"DATABASE\"")]
    [InlineData("paxos { journal-plugin = paxos.sqlite-journal, sqlite-journal.connection-string = \"DATABASE\" }")]
    [InlineData("paxos.journal { provider-name = PostgreSQL.15, connection-string = \"Host=127.0.0.1;Port=PORT\" }")]
    [Trait("Tier", "ci")]
    public async Task Temporary_data_ignores_a_database_in_HOCON(string hocon)
    {
        await CountAsync([ForTests], hocon.Replace("DATABASE", Database.Replace('\\', '/')).Replace("PORT", $"{Port}"));

        AssertProductionIsUntouched();
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_single_node_keeps_its_database_and_does_not_start_without_it()
    {
        var database = Production(nameof(PaxosOptions.Database))!;
        Assert.Equal(1, (await CountAsync([ForF5, database])).Count);
        Assert.NotEmpty(Directory.GetFiles(Folder));

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => CountAsync([database, ForF5]));

        Assert.Contains("journal", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(2, (await CountAsync([ForF5, database])).Count);
    }

    [Theory]
    [InlineData("Database:Provider")]
    [InlineData("Database:ConnectionString")]
    public async Task A_member_of_a_cluster_refuses_an_empty_value(string key)
    {
        Dictionary<string, string?> unset = new() { [key] = "" };

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => CountAsync([Production(nameof(PaxosOptions.Database))!, unset]));

        Assert.Contains($"The option Database has no {key.Split(':')[1]}", refusal.Message, StringComparison.Ordinal);
    }

    private int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

    // Null: the option is new, and needs a row.
    private Dictionary<string, string?>? Production(string option) => option switch
    {
        "Cluster" or "Node" or "ClusterRole" => new() { [option] = "production" },
        "Members" => new() { ["Members:production"] = $"127.0.0.1:{Port}", ["Members:b"] = $"localhost:{Port}" },
        "Founders" => new() { ["Founders:0"] = "production", ["Founders:1"] = "b" },
        "Discovery" => new() { ["Discovery:Method"] = "dns", ["Discovery:ServiceName"] = "localhost", ["Discovery:Port"] = $"{Port}" },
        "Healing" => new() { ["Healing:Voters"] = "3" },
        "Address" => new() { [option] = $"127.0.0.1:{Port}" },
        "DataDirectory" or "Certificate" or "Authority" => new() { [option] = Path.Combine(Folder, option) },
        "Journal" => new() { [option] = "Sql" },
        "Database" => new() { ["Database:Provider"] = "SQLite.MS", ["Database:ConnectionString"] = Database },
        "Insecure" => new() { [option] = "false" },
        "OperationTimeout" => new() { [option] = "00:01:00" },
        "Init" or "Bootstrap" or "Join" or "AutoJoin" or "WaitUntilReady" or "UseSleepingScheduler"
            or "ExitOnQuarantine" => new() { [option] = "true" },
        // It has only code of the app.
        "Setup" => [],
        _ => null,
    };

    private void AssertProductionIsUntouched()
    {
        Assert.False(listener.Pending());
        Assert.Empty(Directory.GetFileSystemEntries(Folder));
    }

    // Starts the app, increments a counter, and stops the app. Later layers of the settings override earlier ones.
    private static async Task<(string DataDirectory, int Count)> CountAsync(Dictionary<string, string?>[] layers, string hocon = "")
    {
        var settings = layers.Aggregate<Dictionary<string, string?>, IConfigurationBuilder>(
            new ConfigurationBuilder(), (builder, layer) => builder.AddInMemoryCollection(layer)).Build();
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        builder.Services.Configure<HostOptions>(host => host.StartupTimeout = TimeSpan.FromMinutes(2));
        builder.Services.AddPaxos().AddAkka("app", akka => akka
            .AddHocon($"akka.loglevel = ERROR\npaxos.operation-timeout = 60s\n{hocon}", HoconAddMode.Prepend)
            .WithPaxos(settings, options => options.WaitUntilReady = true));
        using var host = builder.Build();
        var system = host.Services.GetRequiredService<ActorSystem>();
        try
        {
            await host.StartAsync(Ct);
            var node = PaxosExtension.For(system);
            var counter = node.Register<int>("count");
            var count = (await counter.WriteAsync(((await counter.ReadAsync(Ct))?.Value ?? 0) + 1, Ct)).Value;
            await host.StopAsync(Ct);
            return (node.Settings.DataDirectory, count);
        }
        finally
        {
            await system.Terminate();
        }
    }
}
