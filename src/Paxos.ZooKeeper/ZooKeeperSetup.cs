using Paxos.Actors;
using Paxos.Actors.Settings;
using Paxos.ZooKeeper.Server;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper;

/// <summary>Adds a ZooKeeper ensemble to a Paxos cluster.</summary>
public static class ZooKeeperSetup
{
    /// <summary>The name of the state machine, and of its group.</summary>
    public const string Name = ReplicatedTree.Group;

    /// <summary>Lets the node serve ZooKeeper's clients. Call it on all nodes.</summary>
    /// <exception cref="Actors.Exceptions.PaxosConfigurationException">An option is wrong.</exception>
    public static PaxosSetup WithZooKeeper(this PaxosSetup setup, ZooKeeperOptions? options = null) =>
        setup.WithZooKeeper(options, admin: null);

    /// <param name="admin">Answers the commands of ZooKeeper's admin server from then on.</param>
    internal static PaxosSetup WithZooKeeper(this PaxosSetup setup, ZooKeeperOptions? options, ZooKeeperAdmin? admin)
    {
        var chosen = options ?? new ZooKeeperOptions();
        chosen.Check();
        return setup
            .WithTree(chosen)
            .WithZooKeeperDefaults(ZooKeeperOptions.DefaultConfig())
            .WithListener(async (paxos, ct) =>
            {
                SettingWarnings.Log(paxos.System, FourLetterWords.WarningsOf(chosen.Words));
                var listener = await ClientListener.StartAsync(paxos, chosen, ct).ConfigureAwait(false);
                if (admin is not null)
                    admin.Server = listener.Server;
                return listener;
            });
    }

    /// <summary>Adds the state machine without the server.</summary>
    internal static PaxosSetup WithTree(this PaxosSetup setup, ZooKeeperOptions options)
    {
        var settings = new TreeSettings((uint)options.Tick.TotalMilliseconds, (uint)options.CleanEvery.TotalMilliseconds);
        return setup.WithMachine(Name, () => new ReplicatedTree(settings));
    }
}
