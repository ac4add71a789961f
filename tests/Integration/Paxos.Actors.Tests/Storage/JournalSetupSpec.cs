using Paxos.Actors.Exceptions;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Storage;

public sealed class JournalSetupSpec
{
    private const string Setting = "paxos.journal.auto-initialize";

    [Fact]
    public Task The_plugin_must_find_its_table_and_not_make_it() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Simulated.OnSqlJournal, nodes: 1);
        Assert.False(cluster.System("a").Settings.Config.GetBoolean(Setting));
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await cluster.CrashAsync("a");
        cluster.Start("a");
        Assert.False(cluster.System("a").Settings.Config.GetBoolean(Setting));
        await cluster.ReadyAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "red"));
    });

    // In real time, because the plugin starts a real timer when it creates its table.
    [Fact]
    public async Task What_the_settings_say_must_hold()
    {
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, $"{Setting} = on");
        await cluster.RestartAsync("a");
        Assert.True(cluster.System("a").Settings.Config.GetBoolean(Setting));
    }

    [Theory]
    [InlineData("commit-bytes")]
    [InlineData("replay-rows")]
    [InlineData("replay-bytes")]
    [InlineData("delete-rows")]
    [InlineData("delete-bytes")]
    public Task A_setting_of_the_journal_of_our_own_that_makes_no_sense_must_stop_the_node_at_its_start(string setting) =>
        VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(SpecJournal.Sqlite);
        var refused = Assert.Throws<PaxosConfigurationException>(() => cluster.Start("a", $"paxos.sqlite-journal.{setting} = 0"));
        Assert.Contains($"paxos.sqlite-journal.{setting}", refused.Message, StringComparison.Ordinal);
    });
}
