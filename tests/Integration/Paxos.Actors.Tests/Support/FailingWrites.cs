using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.TestKit;
using Paxos.Actors.Wire;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Lets writes fail or be rejected in a node's test journal. The node needs the settings <see cref="OnTestJournal"/>.</summary>
/// <remarks>Akka's <see cref="ITestJournal"/> cannot be used in virtual time, because it asks the journal with a real timeout.</remarks>
internal sealed class FailingWrites
{
    /// <summary>An in-memory journal that fails when a spec wants it.</summary>
    public const string OnTestJournal = $"""
        {Plugin}.class = "Akka.Persistence.TestKit.TestJournal, Akka.Persistence.TestKit"
        paxos.journal-plugin = "{Plugin}"
        """;

    private const string Plugin = "akka.persistence.journal.test";

    private readonly IActorRef journal;

    private FailingWrites(IActorRef journal) => this.journal = journal;

    public int Fired { get; private set; }

    /// <param name="manifest">Only writes of this kind of event fail. Null: all kinds.</param>
    /// <param name="of">Only writes of actors whose persistence id ends with this text fail.</param>
    public static Task<FailingWrites> BeginAsync(SimulatedCluster cluster, string node, string? manifest = null, string of = "") =>
        new FailingWrites(JournalOf(cluster, node)).ThrowAsync<TestJournalFailureException>(manifest, of, int.MaxValue);

    // As a serializer would do. The journal itself works.
    public static Task<FailingWrites> RejectAsync(SimulatedCluster cluster, string node, string? manifest = null, int times = int.MaxValue) =>
        new FailingWrites(JournalOf(cluster, node)).ThrowAsync<TestJournalRejectionException>(manifest, "", times);

    /// <summary>Lets every replay fail, so that an actor that stops after a failed write cannot start again.</summary>
    public static Task FailReplaysAsync(SimulatedCluster cluster, string node) => JournalOf(cluster, node)
        .Ask<TestJournal.Ack>(new TestJournal.UseRecoveryInterceptor(new Interceptor(_ => throw new TestJournalFailureException())));

    public Task FiredAsync() => Eventually.HoldsAsync(() => Fired > 0, () => "no write failed");

    public Task StopAsync() => InterceptAsync(_ => { });

    private static IActorRef JournalOf(SimulatedCluster cluster, string node) => Persistence.Instance.Apply(cluster.System(node)).JournalFor(Plugin);

    private async Task<FailingWrites> ThrowAsync<TException>(string? manifest, string of, int times)
        where TException : Exception, new()
    {
        await InterceptAsync(write =>
        {
            var isOfKind = manifest is null || (write.Payload is StoredEvent stored && stored.Manifest == manifest);
            if (Fired == times || !isOfKind || !write.PersistenceId.EndsWith(of, StringComparison.Ordinal))
                return;
            Fired++;
            throw new TException();
        });
        return this;
    }

    private Task<TestJournal.Ack> InterceptAsync(Action<IPersistentRepresentation> onWrite) =>
        journal.Ask<TestJournal.Ack>(new TestJournal.UseWriteInterceptor(new Interceptor(onWrite)));

    private sealed class Interceptor(Action<IPersistentRepresentation> onRecord) : IJournalInterceptor
    {
        public Task InterceptAsync(IPersistentRepresentation message)
        {
            onRecord(message);
            return Task.CompletedTask;
        }
    }
}
