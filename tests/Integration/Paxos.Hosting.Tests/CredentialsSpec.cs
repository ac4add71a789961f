using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors;
using Paxos.Actors.Exceptions;

namespace Paxos.Hosting.Tests;

/// <summary>The app's configuration and its callback reach the journal. RotatedPasswordSpec has the database servers.</summary>
public sealed class CredentialsSpec
{
    private const string Key = "Paxos:Database:ConnectionString";

    [Fact]
    [Trait("Tier", "ci")]
    public async Task Another_connection_string_is_a_notice_until_the_change_is_undone()
    {
        await using var apps = new Apps();
        var (first, other) = ($"Data Source={apps.Directory["shop.db"]}", apps.Directory["other.db"]);
        var settings = Settings(apps, "SQLite.MS", first);
        var app = await apps.StartAsync(akka => akka.WithPaxos(settings.GetSection("Paxos"), options => options.WaitUntilReady = true));
        var node = app.GetRequiredService<PaxosExtension>();

        settings[Key] = $"Data Source={other}";
        Assert.True(SpinWait.SpinUntil(HasNotice, TimeSpan.FromMinutes(1)));
        await node.Register<string>("lamp").WriteAsync("on", TestContext.Current.CancellationToken);
        Assert.False(File.Exists(other));

        settings[Key] = first;
        Assert.True(SpinWait.SpinUntil(() => !HasNotice(), TimeSpan.FromMinutes(1)));

        bool HasNotice() => node.Status.Notices.Any(notice => notice.Contains("needs a restart", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("PostgreSQL.15", false)]
    [InlineData("MariaDB.10.MySqlConnector", false)]
    [InlineData("PostgreSQL.15", true)]
    public async Task A_new_node_names_the_callback_that_gives_it_no_password_and_temporary_data_never_calls_it(
        string provider, bool isTemporary)
    {
        await using var apps = new Apps();
        var settings = Settings(apps, provider, $"Host=127.0.0.1;Port={FreePorts.Take(1)[0]};Database=shop;Username=app");
        var calls = 0;

        var refusal = await Record.ExceptionAsync(() => apps.StartAsync(akka => akka.WithPaxos(settings.GetSection("Paxos"), options =>
        {
            options.TemporaryData = isTemporary;
            options.Database!.PasswordProvider = _ => throw new IOException($"The vault refuses call {++calls}.");
        })));

        if (isTemporary)
        {
            Assert.Equal((null, 0), (refusal, calls));
            return;
        }
        var message = Assert.IsType<PaxosConfigurationException>(refusal).Message;
        Assert.Contains("Database.PasswordProvider has thrown IOException: The vault refuses", message, StringComparison.Ordinal);
    }

    private static IConfigurationRoot Settings(Apps apps, string provider, string connection) => new ConfigurationBuilder()
        .AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["Paxos:SingleNode"] = "true",
            ["Paxos:OperationTimeout"] = "00:01:00",
            ["Paxos:DataDirectory"] = apps.Directory["data"],
            ["Paxos:Database:Provider"] = provider,
            [Key] = connection,
        })
        .Build();
}
