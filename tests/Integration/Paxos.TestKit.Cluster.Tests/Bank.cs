using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Hosting;

namespace Paxos.TestKit.AkkaCluster.Tests;

/// <summary>An app with persistent entities, which Akka.Cluster remembers.</summary>
internal static class Bank
{
    /// <param name="onRecovered">Gets the id of each account that has started.</param>
    public static IServiceCollection AddBank(
        this IServiceCollection services,
        RememberEntitiesStore store,
        Action<string> onRecovered,
        bool isByRole = false,
        bool exitsOnQuarantine = true) => services
        .AddPaxos()
        .AddAkka("bank", akka => akka
            .WithRemoting("10.0.0.1", 4053)
            .WithPaxos(options =>
            {
                options.ExitOnQuarantine = exitsOnQuarantine;
                if (isByRole)
                    (options.ClusterRole, options.Founders, options.Healing) = ("consensus", ["bank-0"], new() { Voters = 3 });
            })
            .WithPaxosSplitBrainProtection(quickTakeover: true)
            .WithClustering(new ClusterOptions
            {
                SeedNodes = ["akka.tcp://bank@10.0.0.1:4053"],
                Roles = ["consensus"],
                SplitBrainResolver = new LeaseMajorityOption { LeaseImplementation = new PaxosLeaseOption() },
            })
            .WithDistributedPubSub("consensus")
            .WithDistributedData(_ => { })
            .WithShardRegion<Account>(
                "accounts",
                id => Props.Create(() => new Account(id, onRecovered)),
                HashCodeMessageExtractor.Create(maxNumberOfShards: 6, message => (message as Deposit)?.Account),
                new ShardOptions
                {
                    StateStoreMode = StateStoreMode.DData,
                    RememberEntities = true,
                    RememberEntitiesStore = store,
                    LeaseImplementation = new PaxosLeaseOption(),
                    LeaseRetryInterval = TimeSpan.FromSeconds(1),
                }));
}

public sealed record Deposit(string Account, int Amount);

/// <summary>Answers each deposit with the balance.</summary>
public sealed class Account : ReceivePersistentActor
{
    private int balance;

    public Account(string id, Action<string> onRecovered)
    {
        PersistenceId = $"account-{id}";
        Recover<int>(amount => balance += amount);
        Recover<SnapshotOffer>(offer => balance = (int)offer.Snapshot);
        Recover<RecoveryCompleted>(_ => onRecovered(id));
        Command<Deposit>(deposit => Persist(deposit.Amount, amount =>
        {
            Sender.Tell(balance += amount);
            if (LastSequenceNr % 3 == 0)
                SaveSnapshot(balance);
        }));
        Command<SaveSnapshotSuccess>(saved => DeleteMessages(saved.Metadata.SequenceNr));
        Command<DeleteMessagesSuccess>(_ => { });
    }

    public override string PersistenceId { get; }
}
