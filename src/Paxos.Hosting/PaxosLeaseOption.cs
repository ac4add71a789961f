using Akka.Actor.Setup;
using Akka.Hosting;
using Akka.Hosting.Coordination;
using Paxos.Actors.Settings;
using Paxos.Coordination;

namespace Paxos.Hosting;

/// <summary>
/// The lease for the split brain resolver, cluster singletons and shards. Akka.Cluster.Hosting takes this type as its
/// <c>LeaseImplementation</c>, but only uses its <see cref="ConfigPath"/>. Set the times with <c>WithPaxosLease</c>. All leases of an actor
/// system share them. If they are set twice, the last ones win.
/// </summary>
public sealed class PaxosLeaseOption : LeaseOptionBase
{
    /// <summary>
    /// How often the owner renews the lease. It must be less than half of <see cref="HeartbeatTimeout"/>. The default is 3 s.
    /// </summary>
    public TimeSpan? HeartbeatInterval { get; set; }

    /// <summary>How long an owner that crashed keeps the lease. The default is 15 s.</summary>
    public TimeSpan? HeartbeatTimeout { get; set; }

    /// <summary>How long an attempt to acquire or release the lease may take, retries included. The default is 5 s.</summary>
    public TimeSpan? LeaseOperationTimeout { get; set; }

    /// <inheritdoc/>
    public override string ConfigPath => PaxosLease.ConfigPath;

    /// <inheritdoc/>
    public override Type Class => typeof(PaxosLease);

    /// <inheritdoc/>
    public override void Apply(AkkaConfigurationBuilder builder, Setup? setup = null)
    {
        builder.AddHocon(
            Hocon.Section(
                ConfigPath,
                Setting("heartbeat-interval", HeartbeatInterval),
                Setting("heartbeat-timeout", HeartbeatTimeout),
                Setting("lease-operation-timeout", LeaseOperationTimeout)),
            HoconAddMode.Prepend);
        // The split brain resolver creates its lease before any extension could add defaults, so all of them must be here.
        builder.AddHocon(
            Hocon.Section(
                ConfigPath,
                ("lease-class", $"{Class.FullName}, {Class.Assembly.GetName().Name}"),
                ("heartbeat-interval", "3s"),
                ("heartbeat-timeout", "15s"),
                ("lease-operation-timeout", "5s")),
            HoconAddMode.Append);
    }

    // Akka.NET would refuse a negative time only when the lease is first used, and without its name.
    private (string Name, object? Value) Setting(string name, TimeSpan? time) => time < TimeSpan.Zero
        ? throw SettingReader.Wrong(ConfigPath, name, "must not be negative or infinite")
        : (name, Hocon.Duration(time));
}
