using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Lookups;
using Paxos.Actors.Settings;
using Paxos.Actors.Transport;
using Paxos.Remoting;
using Paxos.Remoting.Security;

namespace Paxos.Actors.Clients;

/// <summary>The settings of <c>paxos.client</c>.</summary>
internal sealed class ClientSettings
{
    private const string Path = "paxos.client";
    private const string Danger = "send messages to the actors of this app";

    private const string PlainText = "and TLS is off. Others could read this app's calls, and answer them. "
        + "Turn on TLS as docs/guide/tls.md shows. On a private network, you can set paxos.insecure = [\"nodes\"] instead. "
        + "WithPaxos and WithPaxosClient have the options Certificate, Authority and Insecure.";

    private const string AnyAuthority = "and others could pose as a member. " + OpenPort.RemedyWithDotNetty;

    private readonly DiscoverySettings? discovery;

    // The end of the sentence that refuses a host on another machine. Null: this client may call other machines.
    private readonly string? exposure;

    /// <exception cref="PaxosConfigurationException">A setting is wrong. The message names it.</exception>
    public ClientSettings(ActorSystem system, Config section)
        : this(system, section, system.Settings.Config.GetConfig("paxos"))
    {
        Discovery = AddressSource.ForClient(system, discovery);
        // A node checks its certificate itself.
        if (Tls.Of(system) is { IsChecked: false } tls && tls.CheckAsPeer(host: null, _ => null) is { } problem)
            system.Log.Warning("Members that trust the same CA would refuse the connections of this app, because {0}.", problem);
    }

    private ClientSettings(ActorSystem system, Config section, Config paxos)
    {
        StartCheck.RefuseArtery(system.Settings.Config);
        if (((ExtendedActorSystem)system).Provider.DefaultAddress is { Host: null })
        {
            throw new PaxosConfigurationException(
                "This actor system has no remoting, so it cannot reach the members. Set akka.actor.provider = remote (or cluster).");
        }
        var reader = new SettingReader(section, Path);
        discovery = DiscoverySettings.Read(reader.Section("discovery"), $"{Path}.discovery", ClusterRole.In(system.Settings.Config));
        // All nodes of an Akka.Cluster have the same name.
        SystemName = discovery?.Method == DiscoverySettings.AkkaCluster ? system.Name : reader.Text("system");
        Contacts = [.. reader.Texts("contacts").Select(contact =>
            AkkaTransport.AddressIn(system, contact, SystemName)
            ?? throw reader.Wrong("contacts", $"has '{contact}', which is no address: write HOST:PORT of a member's remoting"))];
        if (Contacts.IsEmpty && discovery is null)
            throw reader.Wrong("contacts", "is empty: name HOST:PORT of the members' remoting, or set paxos.client.discovery");
        Cluster = (reader.Text("cluster") is "" ? new SettingReader(paxos, "paxos") : reader).Id("cluster");
        Token = reader.Text("token");
        var hasTls = new TransportReader(system.Settings.Config).Flag("akka.remote.dot-netty.tcp.enable-ssl");
        if (Token.Length > 0 && !hasTls)
            throw reader.Wrong("token", "is set, but would be sent without encryption. Turn on akka.remote.dot-netty.tcp.enable-ssl");
        var insecure = new SettingReader(paxos, "paxos").Words("insecure");
        OpenPort.Check(insecure, OpenPort.OfBothKinds(system.Settings.Config.WithFallback(PaxosSettings.Defaults()), Danger));
        var trustsMachine = OpenPort.TrustsMachine(system.Settings.Config, StartCheck.SslSetupOf(system));
        if (!insecure.Contains(OpenPort.Nodes))
            exposure = !hasTls ? PlainText : trustsMachine ? AnyAuthority : null;
        if ((WhyForbidden(Contacts.Select(contact => contact.Host!)) ?? WhyDiscoveryIsForbidden(system.Settings.Config)) is { } forbidden)
            throw new PaxosConfigurationException(forbidden);
        OperationTimeout = reader.Timer("operation-timeout");
        MaxInFlight = reader.AtLeastOne("max-in-flight");
        MaxInFlightBytes = reader.AtLeastOne("max-in-flight-bytes");
        PingInterval = reader.Timer("ping-interval");
        SilentAfter = reader.Timer("silent-after");
        RetryGate = system.Settings.Config.GetTimeSpan("akka.remote.retry-gate-closed-for", TimeSpan.Zero);
        Quarantine = new QuarantineSettings(new SettingReader(paxos, "paxos"));
        var log = new SettingReader(paxos.GetConfig("log"), "paxos.log");
        SessionMaxInFlight = log.AtLeastOne("session-max-in-flight");
        if (reader.Duration("silent-after") <= reader.Duration("ping-interval"))
            throw reader.Wrong("silent-after", "must be longer than paxos.client.ping-interval. Otherwise a member that answers would count as silent");
        RemotingCheck.CheckFrame(system);
    }

    public ImmutableArray<Address> Contacts { get; }

    /// <summary>The name of the members' actor system.</summary>
    public string SystemName { get; }

    /// <summary>The name that a member must confirm.</summary>
    public string Cluster { get; }

    /// <summary>Null: discovery is off.</summary>
    public AddressSource? Discovery { get; }

    /// <summary>The token of the user for whom this app calls. Empty: the user has the app's certificate.</summary>
    public string Token { get; }

    public QuarantineSettings Quarantine { get; }

    public TimeSpan OperationTimeout { get; }

    public int MaxInFlight { get; }

    public int MaxInFlightBytes { get; }

    public TimeSpan PingInterval { get; }

    public TimeSpan SilentAfter { get; }

    /// <summary>How long Akka.Remote drops the messages to an address after a failed connection.</summary>
    public TimeSpan RetryGate { get; }

    public int SessionMaxInFlight { get; }

    /// <summary>Returns why the client must not connect to one of these contacts, or null.</summary>
    public string? WhyForbidden(IEnumerable<string> hosts) =>
        FirstUnprotected(hosts) is { } host ? $"The contact {host} is not a loopback address, {exposure}" : null;

    /// <summary>Returns a warning if one of these members is on another machine that the settings do not permit, or null.</summary>
    public string? WhyExposed(IEnumerable<string> hosts) =>
        FirstUnprotected(hosts) is { } host ? $"This app may call the member at {host}, which is not on loopback, {exposure}" : null;

    /// <summary>Checks the settings of a system whose remoting has not started yet.</summary>
    /// <exception cref="PaxosConfigurationException">A setting is wrong.</exception>
    public static void Check(ActorSystem system)
    {
        SettingCheck.Run(system.Settings.Config);
        var config = system.Settings.Config.WithFallback(PaxosSettings.Defaults());
        _ = new ClientSettings(system, config.GetConfig(Path), config.GetConfig("paxos"));
    }

    private string? FirstUnprotected(IEnumerable<string> hosts) =>
        exposure is null ? null : hosts.FirstOrDefault(host => !OpenPort.IsLocal(host));

    // A client that started and then refused all that it finds would replace the working clients in a rollout.
    private string? WhyDiscoveryIsForbidden(Config config) =>
        exposure is null || discovery is null || discovery.HostsIn(config)?.All(OpenPort.IsLocal) == true ? null
        : $"The discovery of '{discovery.ServiceName}' ({discovery.Method}) can find contacts that are not on loopback, {exposure}";
}
