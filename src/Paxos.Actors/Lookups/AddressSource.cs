using System.Net;
using Akka.Actor;
using Akka.Cluster;
using Akka.Discovery;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Settings;
using Paxos.Protocol.Membership;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Lookups;

/// <summary>The result of one lookup.</summary>
/// <param name="Addresses">Each as HOST:PORT, sorted and without duplicates.</param>
/// <param name="Problem">Why there are no addresses, or null.</param>
internal sealed record Discovered(IReadOnlyList<string> Addresses, string? Problem = null) : INoSerializationVerificationNeeded
{
    /// <summary>True if an actor system is known to run at each of the addresses.</summary>
    public bool AreRunning { get; init; }

    /// <summary>Further addresses at which no node answers, each with the reason.</summary>
    public IReadOnlyList<string> Unreachable { get; init; } = [];
}

/// <summary>Looks up the addresses of nodes with Akka.Discovery, for one actor. An address says nothing about ids, votes or liveness.</summary>
/// <param name="query">Turns each address into the one that its node gives itself. Null: the addresses stay as they are.</param>
internal sealed class AddressSource(ServiceDiscovery method, DiscoverySettings settings, Platform platform, AddressQuery? query)
{
    // A resolver asks its name servers in turn, and waits 5 s for each that is down. An even later answer may be outdated.
    private static readonly TimeSpan MaxLateness = TimeSpan.FromSeconds(30);

    private readonly RecentAnswers recent = new();
    private Task lookup = Task.CompletedTask;
    private long dueMs = long.MinValue;

    // The lookups that have timed out since the last result. One is no problem while late answers keep coming.
    private int overdue;
    private readonly Lock gate = new();
    private long? newestResultOfMs;

    /// <summary>True if each answer names all running nodes and no others, and costs no request.</summary>
    public bool IsExact => settings.Method == DiscoverySettings.AkkaCluster;

    /// <summary>Returns null if discovery is off.</summary>
    /// <exception cref="PaxosConfigurationException">The method cannot be loaded.</exception>
    public static AddressSource? ForClient(ActorSystem system, DiscoverySettings? settings) => Load(system, settings, query: null);

    /// <inheritdoc cref="ForClient"/>
    /// <remarks>Nodes also connect back, so they need one spelling of each address. Akka.Cluster has only one.</remarks>
    public static AddressSource? ForNode(ActorSystem system, DiscoverySettings? settings) =>
        Load(system, settings, settings?.Method == DiscoverySettings.AkkaCluster ? null : AddressQuery.Of(system));

    /// <summary>Begins a lookup if one is due. The receiver gets a <see cref="Discovered"/>.</summary>
    public void Poll(IActorRef receiver)
    {
        if (!lookup.IsCompleted || platform.NowMs < dueMs)
            return;
        dueMs = platform.NowMs + (long)settings.Interval.TotalMilliseconds;
        lookup = PollAsync(receiver);
    }

    private static AddressSource? Load(ActorSystem system, DiscoverySettings? settings, AddressQuery? query) =>
        settings is null ? null : new AddressSource(MethodOf(system, settings), settings, Platform.Of(system), query);

    private static ServiceDiscovery MethodOf(ActorSystem system, DiscoverySettings settings)
    {
        if (settings.Method == DiscoverySettings.AkkaCluster)
        {
            return system.Settings.HasCluster
                ? new RoleDiscovery(system)
                : throw new PaxosConfigurationException($"Paxos cannot find the nodes with the role '{settings.ServiceName}' without akka.actor.provider = cluster.");
        }
        try
        {
            return settings.Method == DiscoverySettings.Dns ? new DnsDiscovery() : Discovery.Get(system).LoadServiceDiscovery(settings.Method);
        }
        // The constructor of a plugin may throw any exception.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw SettingReader.Wrong(settings.Path, "method", $"is '{settings.Method}', which Akka.Discovery cannot load: {Cause(e)}");
        }
    }

    // Ends at the timeout, so that the next lookup can begin. The late answer still counts.
    private async Task PollAsync(IActorRef receiver)
    {
        // A plugin may block, or ignore its timeout.
        var question = new Lookup(settings.ServiceName, settings.PortName is "" ? null : settings.PortName);
        var askedAtMs = platform.NowMs;
        var answer = Task.Run(() => method.Lookup(question, settings.Timeout)).MayBeAbandoned();
        await ((Task)answer).WaitAsync(settings.Timeout, platform.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (answer.IsCompleted)
        {
            await TellAsync(answer, askedAtMs, receiver).ConfigureAwait(false);
            return;
        }
        lock (gate)
        {
            if (++overdue > 1 || newestResultOfMs is null)
                receiver.Tell(Failed($"has failed: {Cause(new TimeoutException())}"), ActorRefs.NoSender);
        }
        _ = TellAsync(answer, askedAtMs, receiver);
    }

    private async Task TellAsync(Task<ServiceDiscovery.Resolved> answer, long askedAtMs, IActorRef receiver)
    {
        await ((Task)answer).WaitAsync(MaxLateness, platform.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!answer.IsCompleted)
            return;
        var result = await ReadAsync(answer).ConfigureAwait(false);
        lock (gate)
        {
            if (askedAtMs < newestResultOfMs)
                return;
            (overdue, newestResultOfMs) = (0, askedAtMs);
            receiver.Tell(result, ActorRefs.NoSender);
        }
    }

    private async Task<Discovered> ReadAsync(Task<ServiceDiscovery.Resolved> answer)
    {
        try
        {
            var resolved = await answer.ConfigureAwait(false);
            List<string> addresses = [.. resolved.Addresses.Select(AddressOf).OfType<string>().Distinct().Order(StringComparer.Ordinal)];
            return addresses.Count switch
            {
                0 when resolved.Addresses.IsEmpty => Failed("finds no node"),
                0 => Failed($"gives no ports. Set {settings.Path}.port"),
                > ClusterSearch.MaxNodes => Failed($"finds {addresses.Count} addresses, but the limit is {ClusterSearch.MaxNodes}"),
                _ when IsExact => new Discovered(addresses) { AreRunning = true },
                _ when query is null => new Discovered(recent.Merge(addresses)),
                _ => await RespellAsync(recent.Merge(addresses), query).ConfigureAwait(false),
            };
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return Failed($"has failed: {Cause(e)}");
        }
    }

    private async Task<Discovered> RespellAsync(List<string> addresses, AddressQuery asking)
    {
        var answers = await Task.WhenAll(addresses.Select(address => ActorPath.TryParseAddress($"akka.tcp://any@{address}", out var target)
            ? asking.AskAsync(target, settings.Timeout)
            : Task.FromResult(new AddressAnswer(null, "not an address")))).ConfigureAwait(false);
        List<string> unreachable = [.. answers.Index().Where(each => each.Item.Own is null).Select(each => $"{addresses[each.Index]} ({each.Item.Problem})")];
        return unreachable.Count == addresses.Count
            ? Failed($"finds no node that answers: {string.Join(", ", unreachable)}")
            : new Discovered([.. answers.Select(answer => answer.Own).OfType<string>().Distinct().Order(StringComparer.Ordinal)]) { AreRunning = true, Unreachable = unreachable };
    }

    // The IP address comes first, because Kubernetes' method makes up host names that not every DNS server resolves.
    private string? AddressOf(ServiceDiscovery.ResolvedTarget target)
    {
        var host = (target.Address?.ToString() ?? target.Host).Trim('[', ']');
        var port = settings.Port > 0 ? settings.Port : target.Port;
        return port is null ? null : host.Contains(':') ? $"[{host}]:{port}" : $"{host}:{port}";
    }

    private Discovered Failed(string what) => new([], $"The discovery of '{settings.ServiceName}' ({settings.Method}) {what}.");

    private static string Cause(Exception e) => e.GetBaseException().Message.TrimEnd('.');
}

/// <summary>Finds all addresses of a host name with the resolver of the operating system. Akka.Discovery itself has no such method.</summary>
internal sealed class DnsDiscovery : ServiceDiscovery
{
    public override async Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout)
    {
        var addresses = await Dns.GetHostAddressesAsync(lookup.ServiceName).ConfigureAwait(false);
        return new Resolved(lookup.ServiceName, addresses.Select(address => new ResolvedTarget(address.ToString())));
    }
}

/// <summary>Finds the nodes of Akka.Cluster that have a role, in any state. Gossip may lag, and only Paxos decides which node counts.</summary>
internal sealed class RoleDiscovery(ActorSystem system) : ServiceDiscovery
{
    public override Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout)
    {
        var members = Cluster.Get(system).State.Members;
        if (members.IsEmpty)
            throw new InvalidOperationException("This node has not joined Akka.Cluster yet.");
        var addresses = members.Where(member => member.HasRole(lookup.ServiceName)).Select(member => member.Address);
        return Task.FromResult(new Resolved(lookup.ServiceName, addresses.Select(address => new ResolvedTarget(address.Host, address.Port))));
    }
}
