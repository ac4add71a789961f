using System.Collections;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Serialization;
using Paxos.Actors.Storage;

namespace Paxos.Actors.Tests.Storage;

internal sealed class JournalHost : IAsyncDisposable
{
    public const string OfAkka = "paxos.journal";
    public const string OfOurs = "paxos.sqlite-journal";

    private readonly PooledSqlite pool;
    private readonly ActorSystem system;

    public JournalHost(string plugin, string file, string more = "")
    {
        pool = new PooledSqlite(SqliteFiles.ConnectionString(file), file: null);
        system = ActorSystem.Create("journal", ConfigurationFactory.ParseString($$"""
            {{more}}
            akka.loglevel = OFF
            akka.stdout-loglevel = OFF
            akka.persistence.journal.plugin = "{{plugin}}"
            {{plugin}}.connection-string = "{{HoconPath.Of(SqliteFiles.ConnectionString(file))}}"
            {{plugin}}.auto-initialize = on
            akka.actor.serializers.refuse = "Paxos.Actors.Tests.Storage.UnwritableSerializer, Paxos.Actors.Tests"
            akka.actor.serialization-bindings."Paxos.Actors.Tests.Storage.Unwritable, Paxos.Actors.Tests" = refuse
            """).WithFallback(PaxosExtension.DefaultConfig()));
    }

    public TimeSpan Bound { get; init; } = TimeSpan.FromSeconds(30);

    public IActorRef Journal => Persistence.Instance.Apply(system).JournalFor(null);

    public Inbox NewInbox() => Inbox.Create(system);

    // Messages wait in the journal's mailbox until the result is disposed.
    public IDisposable Held()
    {
        var held = new Hold();
        Journal.Tell(new WriteMessages(held, ActorRefs.Nobody, 1));
        return held;
    }

    public async Task WriteAsync(string id, params object[] events)
    {
        var actor = Actor(id);
        if (await actor.Ask<object>(events, Bound) is Status.Failure failure)
            throw failure.Cause;
        await actor.GracefulStop(Bound);
    }

    public async Task DeleteAsync(string id, long to)
    {
        var actor = Actor(id);
        await actor.Ask<DeleteMessagesSuccess>(to, Bound);
        await actor.GracefulStop(Bound);
    }

    // Each record as "NUMBER EVENT", and then the number of the last write.
    public async Task<string> ReadAsync(string id)
    {
        var actor = Actor(id);
        var read = await actor.Ask<string>("read", Bound);
        await actor.GracefulStop(Bound);
        return read;
    }

    /// <param name="onRecord">Runs in the journal's turn, so its messages come before the next slice of the replay.</param>
    public async Task<List<long>> ReplayAsync(string id, Action<long>? onRecord = null)
    {
        var reader = new Reader(((ExtendedActorSystem)system).Provider, onRecord);
        Journal.Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, id, reader), ActorRefs.NoSender);
        return await reader.Read.WaitAsync(Bound);
    }

    public async ValueTask DisposeAsync()
    {
        await system.Terminate();
        pool.Dispose();
    }

    private IActorRef Actor(string id) => system.ActorOf(Props.Create(() => new Writer(id)));

    // An empty write that blocks the journal until it is disposed.
    private sealed class Hold : IEnumerable<IPersistentEnvelope>, IDisposable
    {
        private readonly ManualResetEventSlim released = new();

        public IEnumerator<IPersistentEnvelope> GetEnumerator()
        {
            released.Wait();
            return Enumerable.Empty<IPersistentEnvelope>().GetEnumerator();
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

        public void Dispose() => released.Set();
    }

    // Handles messages on the thread of the sender.
    private sealed class Reader(IActorRefProvider provider, Action<long>? onRecord) : MinimalActorRef
    {
        private readonly List<long> records = [];
        private readonly TaskCompletionSource<List<long>> read = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<List<long>> Read => read.Task;

        public override ActorPath Path { get; } = provider.TempPath();

        public override IActorRefProvider Provider => provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            switch (message)
            {
                case ReplayedMessage replayed:
                    records.Add(replayed.Persistent.SequenceNr);
                    onRecord?.Invoke(replayed.Persistent.SequenceNr);
                    break;
                case RecoverySuccess:
                    read.TrySetResult(records);
                    break;
                case ReplayMessagesFailure failure:
                    read.TrySetException(failure.Cause);
                    break;
            }
        }
    }

    private sealed class Writer : UntypedPersistentActor
    {
        private readonly List<string> read = [];

        public Writer(string id) => PersistenceId = id;

        public override string PersistenceId { get; }

        protected override void OnRecover(object message)
        {
            if (message is string)
                read.Add($"{LastSequenceNr} {message}");
        }

        protected override void OnCommand(object message)
        {
            var asking = Sender;
            switch (message)
            {
                case object[] events:
                    var left = events.Length;
                    PersistAll(events, _ =>
                    {
                        if (--left == 0)
                            asking.Tell(new Status.Success(null!));
                    });
                    break;
                case long to:
                    DeleteMessages(to);
                    Become(answer =>
                    {
                        asking.Tell(answer);
                        return true;
                    });
                    break;
                default:
                    Sender.Tell(string.Join(", ", [.. read, $"last {LastSequenceNr}"]));
                    break;
            }
        }

        protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => Sender.Tell(new Status.Failure(cause));

        protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => Sender.Tell(new Status.Failure(cause));
    }
}

public sealed record Unwritable;

// Not RefusingSerializer, because other specs check that it has refused nothing.
public sealed class UnwritableSerializer(ExtendedActorSystem system) : Serializer(system)
{
    public override int Identifier => 19900;

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj) => throw new InvalidOperationException($"A {obj.GetType()} cannot be written.");

    public override object FromBinary(byte[] bytes, Type type) => throw new NotSupportedException("None was written.");
}
