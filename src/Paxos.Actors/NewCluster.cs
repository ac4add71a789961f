using System.Globalization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Actors.Members;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.Actors;

/// <param name="Node">The first node.</param>
/// <param name="Old">The last configuration of the old cluster. Null: its members never changed.</param>
internal sealed record ClusterStart(
    string Cluster, NodeId Node, string Protocol, KeyLayout RegisterGroups, Succession Succession, Configuration? Old)
{
    /// <summary>The <see cref="Lineage.Id"/> of the new cluster.</summary>
    public ulong ClusterId { get; init; }

    /// <summary>The names that stay retired.</summary>
    public RetiredRanges Retired { get; init; }
}

/// <summary>Makes the data directory of a new cluster's first node, with the data of an old cluster.</summary>
internal static class NewCluster
{
    private const int CommitBytes = 2 * 1024 * 1024;

    /// <summary>
    /// Runs the node alone, so that it forms the new cluster with these decisions. It hosts only the registers. The other groups
    /// begin when the node starts with its own settings.
    /// </summary>
    public static async Task FormAsync(
        Platform platform, string directory, ClusterStart start, IEnumerable<(string Name, string Value)> decisions, CancellationToken ct)
    {
        var (cluster, node, protocol, registerGroups, succession, old) = start;
        await Task.Run(() => WriteStore(platform, directory, start, decisions, ct), ct).ConfigureAwait(false);
        var settings = ConfigurationFactory.ParseString(string.Create(CultureInfo.InvariantCulture, $$"""
            # FailureWatch reports the first error. A logger would add stack traces to the output of the command.
            akka { loglevel = WARNING, stdout-loglevel = OFF, loggers = [] }
            paxos {
              bootstrap = on
              leases = off
              # A slow disk must not end the command.
              operation-timeout = 60s
              # A snapshot would keep what a recovered log has computed with these settings, which are not the operator's.
              log { snapshot-every-slots = {{int.MaxValue}}, snapshot-soonest-slots = {{int.MaxValue}} }
              log.snapshot-every-bytes = {{int.MaxValue}}
              decisions.disk-reserve-bytes = 1
              registers.groups = {{registerGroups.Groups}}
              registers.group-segments = {{registerGroups.Segments}}
            }
            """));
        settings = ConfigurationFactory.ParseString(
            $"""
            paxos.cluster = {PluginSection.Quoted(cluster)}
            paxos.node = {PluginSection.Quoted(node.ToString())}
            paxos.members.{PluginSection.Quoted(node.ToString())}.address = "127.0.0.1:1"
            paxos.data-dir = {PluginSection.Quoted(Path.GetFullPath(directory))}
            paxos.protocol = {PluginSection.Quoted(protocol)}
            """).WithFallback(settings);
        // These settings are not the operator's, so the log must not name them. The first start of the node writes the newer rules.
        var setup = new PaxosSetup(new Loopback()) { Succession = succession, InheritedId = start.ClusterId }
            .WithRulesCap(EntryRules.LastWithoutSettings);
        var system = platform.CreateSystem("paxos-restore", settings, setup);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var failure = new TaskCompletionSource<IOException>(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            var watch = system.ActorOf(LocalProps.Create(() => new FailureWatch(failure)));
            system.EventStream.Subscribe(watch, typeof(JournalFailed));
            system.EventStream.Subscribe(watch, typeof(Error));
            var forming = RunAsync(ending.Token);
            if (await Task.WhenAny(forming, failure.Task).ConfigureAwait(false) != forming)
                throw await failure.Task.ConfigureAwait(false);
            await forming.ConfigureAwait(false);
        }
        finally
        {
            await ending.CancelAsync().ConfigureAwait(false);
            await system.Terminate().ConfigureAwait(false);
        }

        async Task RunAsync(CancellationToken ct)
        {
            var paxos = PaxosExtension.For(system);
            await paxos.ReadyAsync(ct).ConfigureAwait(false);
            // After a read, the node has applied a recovered log, which has the new epoch already.
            await paxos.Registers.RangeAsync("", limit: 1, ct: ct).ConfigureAwait(false);
            if (paxos.Status.Groups[0].Epoch == Configuration.FirstEpoch)
                await ((MemberCalls)paxos.Members).ChangeAsync(new MemberChange.Succeed(node, old), ct).ConfigureAwait(false);
        }
    }

    // The learner marks these rows before the node is ready.
    private static void WriteStore(
        Platform platform, string directory, ClusterStart start, IEnumerable<(string Name, string Value)> decisions, CancellationToken ct)
    {
        using var data = DataDirectory.Open(
            directory,
            start.Cluster,
            start.Node,
            bootstrap: true,
            registerGroups: start.RegisterGroups,
            protocols: new Dictionary<string, string> { [GroupId.Default.ToString()] = start.Protocol },
            isBeingFilled: true,
            platform: platform);
        data.MarkStore();
        using var store = new ChosenStore(data.StoreFile, data.Identity.Incarnation);
        store.Open(mayCreate: true);
        store.Append([], store.State.Retire(start.Retired));
        var (rows, bytes) = (new List<ChosenRow>(), 0);
        foreach (var (name, value) in decisions.Where(decision => !start.Retired.Covers(decision.Name)))
        {
            rows.Add(new ChosenRow(name, Value.FromUtf8(value)));
            if ((bytes += rows[^1].Bytes) < CommitBytes)
                continue;
            ct.ThrowIfCancellationRequested();
            store.Append(rows, store.State.Add(rows.Count));
            (rows, bytes) = ([], 0);
        }
        store.Append(rows, store.State.Add(rows.Count));
    }

    /// <summary>A node retries for ever after a failure of its disk, but a command must end and name the cause.</summary>
    private sealed class FailureWatch(TaskCompletionSource<IOException> failure) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is Error { Cause: var cause } && MemoryShortage.IsCauseOf(cause))
                failure.TrySetResult(MemoryShortage.Refusal(cause));
            else if (message is JournalFailed failed)
                failure.TrySetResult(new IOException(failed.Message, failed.Cause));
            else if (message is Error error)
                failure.TrySetResult(new IOException(error.Cause?.GetBaseException().Message ?? $"{error.Message}", error.Cause));
        }
    }

    /// <summary>For a node that is the only member.</summary>
    private sealed class Loopback : ITransport
    {
        private IActorRef? self;

        public void Start(NodeId node, IActorRef endpoint) => self = endpoint;

        public string? ProblemAt(string address) => null;

        // The node is alone.
        public void SendTo(string address, NodeEnvelope envelope) { }

        public void Reach(NodeId node, string address, bool isItsWord) { }

        public void Send(NodeEnvelope envelope) => self?.Tell(envelope, ActorRefs.NoSender);
    }
}
