using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Lookups;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Platforms;
using Paxos.Actors.Reports;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Actors.Transport;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Roles;

/// <summary>What all actors of one node share.</summary>
internal sealed class NodeContext(
    PaxosSettings settings, Member self, ITransport transport, NodeJournal journal, StatusBoard board, PaxosMeter meter, Random random, TimeProvider time)
{
    public PaxosSettings Settings { get; } = settings;

    public Member Self { get; } = self;

    public ulong Process { get; } = (ulong)settings.Platform.Random.NextInt64(1, long.MaxValue);

    /// <summary>Set only while this node forms a cluster that begins with the data of another one.</summary>
    public Succession Succession { get; init; }

    /// <summary>The <see cref="Lineage.Id"/> that goes with <see cref="Succession"/>.</summary>
    public ulong InheritedId { get; init; }

    /// <summary>
    /// Keeps the node of a restore to <see cref="LogRules"/> under which it writes no settings. Specs write old entries with it. Null: any
    /// other node.
    /// </summary>
    public ulong? RulesCap { private get; init; }

    /// <summary>The newest rules that this node tells the others that it supports.</summary>
    public ulong NewestRules => RulesCap ?? Settings.NewestLogRules;

    /// <summary>Null: discovery is off.</summary>
    public AddressSource? Discovery { get; init; }

    /// <summary>Null: the node is a single role in a spec.</summary>
    public IShapeRecords? Shapes { get; init; }

    public ITransport Transport { get; } = new CountingTransport(transport, self.Id, meter.Sent);

    /// <summary>Null: the app has a transport of its own.</summary>
    public AkkaTransport? Remote { get; } = transport as AkkaTransport;

    public NodeJournal Journal { get; } = journal;

    public SuspectedDamage Suspected { get; } = new();

    public StatusBoard Board { get; } = board;

    public StatusReport Status { get; } = new(settings, board, self);

    public PaxosMeter Meter { get; } = meter;

    public Platform Platform => Settings.Platform;

    /// <summary>The clock of the log's time. It is the platform's, unless a spec has set <see cref="PaxosSetup.Clock"/>.</summary>
    public TimeProvider Time { get; } = time;

    public ElectionPermits ElectionPermits { get; } = new(settings.Log.MaxStanding);

    public RetryThrottle Retries { get; } = new(settings.Log.RetriesPerSecond);

    /// <summary>The size of the commands that wait on this node, in all groups together.</summary>
    public Count PendingBytes { get; } = new();

    // A test may replace the clock. Akka's timers do not follow that clock, so actors check it at this interval.
    private static readonly TimeSpan LookAtClockEvery = TimeSpan.FromMilliseconds(20);

    public TimeSpan UntilDue(TimeSpan due) => Time == Platform.Time || due < LookAtClockEvery ? due : LookAtClockEvery;

    /// <inheritdoc cref="Protocol.Log.LogOptions.BurstPages"/>
    public int BurstPages => Settings.Log.BurstPages(Board.Logs.All.Count);

    public Now Now => new((ulong)Time.GetElapsedTime(0).TotalMilliseconds, (ulong)Time.GetUtcNow().ToUnixTimeMilliseconds());

    /// <summary>The persistence id of the <see cref="WriteTestActor"/>.</summary>
    public string WriteTestId => PersistenceId("_", RoleNames.WriteTest);

    /// <summary>A role whose write has failed will not run again, so the test write must show when the journal works.</summary>
    public void LeaveToWriteTest(string trouble, ActorSystem system, ILoggingAdapter log)
    {
        Board.Storage.OnWriteFailed(WriteTestId, trouble, log);
        system.EventStream.Publish(new WriteTestWanted());
    }

    /// <summary>Returns a random delay. The lock is needed because a seeded <see cref="Random"/> is not thread-safe.</summary>
    public TimeSpan Draw(TimeSpan min, TimeSpan max)
    {
        lock (random)
            return min + (max - min) * random.NextDouble();
    }

    public string PersistenceId(string group, string role) => Roles.PersistenceId.Of(Settings.Cluster, group, Self, role);
}
