using Paxos.Actors.Storage;
using Paxos.Protocol;

namespace Paxos.Actors.Tests;

public sealed class OwnTableNameTests : IDisposable
{
    private const string Domain = ".orders-headless.production.svc.cluster.local";

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public void Long_ids_that_differ_at_their_start_get_different_tables_and_keep_them()
    {
        var (first, second) = (Choose($"orders-0{Domain}"), Choose($"orders-1{Domain}"));

        Assert.NotEqual(first, second);
        Assert.Matches("^paxos_journal_[a-z_]{36}_[0-9a-f]{8}$", first);
        Assert.Equal(first, Choose($"orders-0{Domain}", isEmpty: false));
    }

    [Theory]
    [InlineData("")]
    [InlineData("This node's journal is in the table paxos_journal__orders_headless_production_svc_cluster_local.\n")]
    public void A_node_of_release_0_3_0_keeps_its_table(string file)
    {
        var node = $"orders-0{Domain}";
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(directory[node]).FullName, OwnTable.Name), file);

        Assert.Equal("paxos_journal__orders_headless_production_svc_cluster_local", Choose(node, isEmpty: false));
    }

    [Fact]
    public void An_id_of_45_characters_gets_no_hash() => Assert.Equal($"paxos_journal_{new string('a', 45)}", Choose(new string('a', 45)));

    private string Choose(string node, bool isEmpty = true)
    {
        var plugin = new PluginSection("paxos.journal", """
            class = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql"
            own-table = on
            """);
        var table = new OwnTable(plugin, Directory.CreateDirectory(directory[node]).FullName, new NodeId(node), isEmpty);
        table.Remember();
        return table.Plugin.Config.GetString("default.journal.table-name");
    }
}
