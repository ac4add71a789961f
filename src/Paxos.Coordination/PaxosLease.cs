using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Event;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Settings;
using Paxos.Protocol.Leases;
using Paxos.Remoting;

namespace Paxos.Coordination;

/// <summary>
/// A lease for Akka.NET: for the split brain resolver, for cluster singletons and for shards. The Paxos cluster keeps it. The actor system
/// is a member of that cluster, or a client. docs/guide/akka-cluster.md shows the settings.
/// </summary>
/// <remarks>
/// Akka.NET creates it by the name of this class, while the actor system is still starting. So the constructor neither waits nor throws.
/// </remarks>
public sealed class PaxosLease : Lease
{
    /// <summary>The section of the settings, unless an app chooses another one.</summary>
    public const string ConfigPath = "akka.coordination.lease.paxos";

    private readonly ExtendedActorSystem system;
    private readonly TimeProvider time;
    private readonly ILoggingAdapter log;
    private readonly string name;
    private readonly LeaseTimes times;
    private readonly Lazy<LeaseKeeper> keeper;
    private readonly RemovalWatch? removal;
    private readonly SingletonRivals? rivals;
    private readonly Lock gate = new();
    private Task last = Task.CompletedTask;

    // Takes back a request that has failed. Only the current call uses this field.
    private Task withdrawal = Task.CompletedTask;
    private volatile KeptLease? held;
    private volatile Action<Exception?>? onLost;

    public PaxosLease(LeaseSettings settings, ExtendedActorSystem system)
        : base(settings)
    {
        this.system = system;
        time = Platform.Of(system).Time;
        log = Logging.GetLogger(system, typeof(PaxosLease));
        name = LeaseNames.Of(LeaseNames.Lease, settings.LeaseName);
        times = new LeaseTimes(settings.TimeoutSettings.HeartbeatTimeout, settings.TimeoutSettings.HeartbeatInterval);
        keeper = new Lazy<LeaseKeeper>(() => LeaseKeeper.Of(Paxos()), LazyThreadSafetyMode.PublicationOnly);
        rivals = SingletonRivals.Concerns(system, settings) ? new SingletonRivals(system, settings, log) : null;
        if (settings.LeaseName.EndsWith("-akka-sbr", StringComparison.Ordinal)
            || settings.LeaseName == system.Settings.Config.GetString("akka.cluster.split-brain-resolver.lease-majority.lease-name"))
        {
            CheckTimes();
            removal = system.Settings.HasCluster ? new RemovalWatch(system) : null;
        }
        // The split brain resolver asks for its lease only after a failure. If Paxos started only then, no majority would form in time, and
        // all nodes would end. So the lease starts Paxos if the app has not done so within this time.
        system.Scheduler.Advanced.ScheduleOnce(TimerLimits.Finite(settings.TimeoutSettings.OperationTimeout), () => Task.Run(StartPaxos));
    }

    /// <summary>
    /// The fencing token. Each new holder has a higher one. Send it with every write to what the lease protects, and refuse lower tokens
    /// there. Null: the lease is not held.
    /// </summary>
    public ulong? FencingToken => held is { } lease && lease.Check() ? lease.Token : null;

    /// <summary>Returns the lease of a cluster singleton, so that the singleton can read its <see cref="FencingToken"/>.</summary>
    /// <param name="singleton">The context of the singleton's actor.</param>
    /// <param name="configPath">As in <c>akka.cluster.singleton.use-lease</c>.</param>
    public static PaxosLease OfSingleton(IActorContext singleton, string configPath = ConfigPath) =>
        Get(singleton.System, $"{singleton.System.Name}-singleton-{singleton.Parent.Path}", configPath);

    /// <summary>Returns the lease of a shard, so that its entities can read its <see cref="FencingToken"/>.</summary>
    /// <param name="typeName">The name of the entity type.</param>
    /// <param name="configPath">As in <c>akka.cluster.sharding.use-lease</c>.</param>
    public static PaxosLease OfShard(ActorSystem system, string typeName, string shardId, string configPath = ConfigPath) =>
        Get(system, $"{system.Name}-shard-{typeName}-{shardId}", configPath);

    /// <summary>Returns true only while the lease is certainly held.</summary>
    public override bool CheckLease() => held?.Check() == true;

    /// <inheritdoc cref="Acquire(Action{Exception})"/>
    public override Task<bool> Acquire() => Acquire(null);

    /// <summary>Asks for the lease. If this owner holds it already, for example since before a crash, it gets it at once.</summary>
    /// <param name="leaseLostCallback">
    /// Called once if the lease is lost, with the reason. It is not called after <see cref="Release"/>. The next call replaces it.
    /// </param>
    /// <returns>False: another owner holds the lease, or it is the resolver's lease, and Akka.Cluster has removed this node.</returns>
    /// <exception cref="LeaseTimeoutException">The cluster did not answer within <c>lease-operation-timeout</c>.</exception>
    /// <exception cref="LeaseException">The settings are wrong, or the cluster keeps no leases.</exception>
    public override Task<bool> Acquire(Action<Exception?>? leaseLostCallback)
    {
        var acquired = InOrder(ct => AcquireAsync(leaseLostCallback, ct));
        _ = TellLossAsync(acquired);
        return acquired;
    }

    /// <summary>Gives up the lease, so that another owner can get it at once. The lease of another owner stays as it is.</summary>
    /// <returns>True, even if this owner did not hold the lease.</returns>
    /// <exception cref="LeaseTimeoutException">The cluster did not answer within <c>lease-operation-timeout</c>.</exception>
    /// <exception cref="LeaseException">The settings are wrong, or the cluster keeps no leases.</exception>
    public override Task<bool> Release() => InOrder(async ct =>
    {
        if (held is { } lease)
        {
            held = null;
            await keeper.Value.ReleaseAsync(lease, ct).ConfigureAwait(false);
        }
        else
        {
            // Perhaps the answer to the last call was lost, or an earlier process of this owner got the lease.
            await keeper.Value.ReleaseAsync(name, Settings.OwnerName, ct).ConfigureAwait(false);
        }
        return true;
    });

    private async Task<bool> AcquireAsync(Action<Exception?>? lost, CancellationToken ct)
    {
        // The constructor must not throw, because the split brain resolver would then never decide.
        if ((ulong)times.Timeout.TotalMilliseconds is 0 or > LeaseCommand.MaxTimeoutMs)
            throw new ArgumentException("The setting heartbeat-timeout must be 1 ms to 24 hours.");
        if (Settings.TimeoutSettings.OperationTimeout == TimeSpan.Zero)
            throw new ArgumentException("The setting lease-operation-timeout must be longer than 0.");
        if (removal?.RemovedBy() is { } member)
        {
            log.Warning(
                "Lease {0}: this node does not try to acquire it, because {1} has quarantined this node.", Settings.LeaseName, member);
            return false;
        }
        if (held is not { Ended.IsCompleted: false } lease || !await keeper.Value.RenewAsync(lease, ct).ConfigureAwait(false))
        {
            held?.End(null);
            lease = await keeper.Value.AcquireAsync(name, Settings.OwnerName, times, waits: false, note: "", task => withdrawal = task, ct).ConfigureAwait(false);
            if (lease is null && rivals is not null)
                await rivals.OnRefusedAsync(() => keeper.Value.GetAsync(name, ct)).ConfigureAwait(false);
            if (lease is null)
                return false;
            await EnsureTimeAsync(lease, ct).ConfigureAwait(false);
            lease.Report(LockEvent.Granted);
            log.Debug("Lease {0}: {1} holds it with the token {2}.", Settings.LeaseName, Settings.OwnerName, lease.Token);
        }
        (onLost, held) = (lost, lease);
        return true;
    }

    private async Task EnsureTimeAsync(KeptLease lease, CancellationToken ct)
    {
        try
        {
            if (!await keeper.Value.EnsureTimeAsync(lease, ct).ConfigureAwait(false))
                throw new LeaseTimeoutException($"Lease {Settings.LeaseName}: the Paxos cluster answered so late that the lease had nearly ended.");
        }
        catch
        {
            // Otherwise it would be renewed for ever, although its owner does not use it.
            withdrawal = keeper.Value.GiveUpAsync(lease);
            throw;
        }
    }

    private async Task TellLossAsync(Task<bool> acquired)
    {
        await ((Task)acquired).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!acquired.IsCompletedSuccessfully || held is not { } lease)
            return;
        var callback = onLost;
        // A cluster singleton ignores a loss that it hears of before the result of Acquire.
        Alarm.Once(time, times.Interval, () => lease.Lost.UnsafeRegister(_ => TellLoss(lease, callback), null));
    }

    private void TellLoss(KeptLease lease, Action<Exception?>? callback)
    {
        var loss = lease.Loss;
        // The owner may have called Release or Acquire in the meantime. A later Acquire of the same lease has its own callback.
        if (loss is null || lease != held || callback != onLost || !lease.TryTellLoss())
            return;
        var reason = loss == LossReason.Expired
            ? "It could not be renewed in time, because no quorum of the Paxos cluster answered."
            : "The Paxos cluster has ended it, because it was not renewed in time, or because another process of the same owner took it over.";
        log.Warning("Lease {0}: {1} has lost it. {2}", Settings.LeaseName, Settings.OwnerName, reason);
        try
        {
            callback?.Invoke(new LeaseException(reason));
        }
        catch (Exception e)
        {
            log.Error(e, "Lease {0}: the callback of its owner failed.", Settings.LeaseName);
        }
    }

    // Calls that overlap take effect in the order in which they were made.
    private Task<bool> InOrder(Func<CancellationToken, Task<bool>> call)
    {
        var limit = new CancellationTokenSource(TimerLimits.Clamp(Settings.TimeoutSettings.OperationTimeout), time);
        lock (gate)
        {
            var before = last;
            var task = Task.Run(() => RunAsync(before, call, limit));
            last = task;
            return task;
        }
    }

    // The split brain resolver would wait for ever for a cancelled task, so each failure is a LeaseException.
    private async Task<bool> RunAsync(Task before, Func<CancellationToken, Task<bool>> call, CancellationTokenSource limit)
    {
        using (limit)
        {
            try
            {
                await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await withdrawal.WaitAsync(limit.Token).ConfigureAwait(false);
                return await call(limit.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException e)
            {
                var reason = (system.TryGetExtension<PaxosExtension>(out var node) ? node : null)?.Status.Missing ?? e.Message;
                throw new LeaseTimeoutException(
                    $"Lease {Settings.LeaseName}: the Paxos cluster did not answer within {Settings.TimeoutSettings.OperationTimeout.TotalSeconds:0.#} s. {reason}");
            }
            catch (Exception e) when (e is not LeaseException)
            {
                throw new LeaseException($"Lease {Settings.LeaseName}: {e.Message}", e);
            }
        }
    }

    // The split brain resolver keeps its lease for some time after a decision.
    private void CheckTimes()
    {
        const string StableAfter = "akka.cluster.split-brain-resolver.stable-after";
        var stableAfter = system.Settings.Config.GetTimeSpan(StableAfter, TimeSpan.MaxValue);
        if (times.Timeout < stableAfter)
            return;
        log.Warning(
            "The lease of the split brain resolver ends {0:0.#} s after its owner has crashed (heartbeat-timeout). This must be less than "
            + "{1:0.#} s ({2}). Otherwise, all nodes may end if a second node crashes soon after the first one.",
            times.Timeout.TotalSeconds, stableAfter.TotalSeconds, StableAfter);
    }

    private void StartPaxos()
    {
        try
        {
            Paxos();
        }
        catch (Exception e)
        {
            log.Error("Lease {0}: this node cannot acquire it, because Paxos does not start. {1}", Settings.LeaseName, e.Message);
        }
    }

    private IPaxos Paxos()
    {
        var config = system.Settings.Config;
        if (ClusterRole.In(config) is not "")
            return PaxosByRole.For(system).Client;
        if (system.HasExtension<PaxosExtension>())
            return PaxosExtension.For(system);
        if (SettingReader.TextsOf(config.GetValue("paxos.client.contacts")) is not [] || !string.IsNullOrEmpty(config.GetString("paxos.client.discovery.method")))
            return PaxosClient.For(system);
        if (string.IsNullOrEmpty(config.GetString("paxos.node")) && !new SettingReader(config.GetConfig("paxos") ?? Config.Empty, "paxos").Flag("auto-join"))
        {
            throw new PaxosConfigurationException(
                "The lease needs Paxos, but this actor system has no settings for it. Add the section paxos for a member, or paxos.client for "
                + "another app. With Akka.Hosting, call WithPaxos or WithPaxosClient.");
        }
        return PaxosExtension.For(system);
    }

    private static PaxosLease Get(ActorSystem system, string leaseName, string configPath)
    {
        var owner = ((ExtendedActorSystem)system).Provider.DefaultAddress.HostPort();
        return LeaseProvider.Get(system).GetLease(leaseName, configPath, owner) as PaxosLease
            ?? throw new PaxosConfigurationException($"{configPath}.lease-class names another class than {typeof(PaxosLease)}.");
    }
}
