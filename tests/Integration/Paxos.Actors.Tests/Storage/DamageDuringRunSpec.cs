using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Microsoft.Data.Sqlite;
using Paxos.Actors.Monitoring;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Work in the background meets a damaged page of the database, which no write touches.</summary>
public sealed class DamageDuringRunSpec
{
    [Fact]
    public Task A_node_that_cannot_delete_old_records_because_of_damage_stops_voting() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(MalformedJournal.Settings, nodes: 1);
        MalformedJournal.Begin(cluster);
        var count = cluster["a"].Register<int>("count");
        await cluster.UntilAsync(
            async () => await Record.ExceptionAsync(() => count.WriteAsync(1)) is not null && HasFailed(cluster),
            "the node fails");
        Assert.Contains(MalformedJournal.Cause, cluster["a"].Status.Reason, StringComparison.Ordinal);
        Assert.Null(cluster["a"].WhyRestartIsNeeded);
    });

    private static bool HasFailed(SimulatedCluster cluster) => cluster["a"].Status.State == NodeState.Failed;
}

/// <summary>A journal in memory whose deletions fail as SQLite's do in a damaged file.</summary>
public sealed class MalformedJournal : MemoryJournal
{
    public const string Cause = "database disk image is malformed";

    public const string Settings = $$"""
        {{Path}}.class = "Paxos.Actors.Tests.MalformedJournal, Paxos.Actors.Tests"
        paxos.journal-plugin = "{{Path}}"
        paxos.log { snapshot-every-slots = 10, retain-slots = 5, retain-bytes = 1 }
        """;

    private const string Path = "akka.persistence.journal.malformed";
    private const int SqliteCorrupt = 11;

    private bool isMalformed;

    public static void Begin(SimulatedCluster cluster) =>
        Persistence.Instance.Apply(cluster.System("a")).JournalFor(Path).Tell(new Malform(), ActorRefs.NoSender);

    protected override Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken) =>
        isMalformed
            ? Task.FromException(new SqliteException(Cause, SqliteCorrupt))
            : base.DeleteMessagesToAsync(persistenceId, toSequenceNr, cancellationToken);

    protected override bool ReceivePluginInternal(object message)
    {
        isMalformed |= message is Malform;
        return message is Malform || base.ReceivePluginInternal(message);
    }

    private sealed record Malform : INoSerializationVerificationNeeded;
}
