using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Hosting.Logging;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Actors.Clients;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Members;
using Paxos.Actors.Registers;
using Paxos.Actors.Settings;
using Paxos.Actors.Storage;
using Paxos.Coordination;
using Paxos.Hosting.AppConfiguration;
using Paxos.Remoting;
using Paxos.Remoting.Sockets;

namespace Paxos.Hosting;

/// <summary>Adds Paxos to an app with Akka.Hosting.</summary>
public static class PaxosHostingExtensions
{
    private const string Loggers = "akka.loggers";
    private const string Scheduler = "akka.scheduler.implementation";

    /// <summary>
    /// Makes the actor system a node of a Paxos cluster. The node starts with the actor system. Remoting is turned on, with the settings
    /// that Paxos recommends (<see cref="PaxosExtension.RemotingConfig"/>), and listens at the node's address. Akka.Cluster can use the
    /// lease <see cref="PaxosLeaseOption"/>. Settings that the app has made before override all this. Unless the app names loggers, the
    /// actor system logs through <c>ILogger</c>.
    /// </summary>
    /// <remarks>
    /// The health check <c>paxos.live</c>, with the tag <c>liveness</c>, fails while the app must restart to get its vote back.
    /// </remarks>
    public static AkkaConfigurationBuilder WithPaxos(this AkkaConfigurationBuilder builder, PaxosOptions options)
    {
        // An option would hide such a value, and with it that the parser has dropped other settings.
        SettingCheck.RefuseMisreadSubstitution(builder.Configuration.Value);
        var database = options.DatabaseInUse(builder.Configuration.GetOrElse(Akka.Configuration.Config.Empty));
        builder.AddHocon(options.ToHocon(usesDatabase: database is not null), HoconAddMode.Prepend);
        if (database is not null)
        {
            builder.AddHocon(database.ToHocon(), HoconAddMode.Prepend).AddHocon(database.DefaultsToHocon(), HoconAddMode.Append);
            builder.Setups.RemoveWhere(earlier => earlier is CredentialsSetup);
            builder.AddSetup(database.ToCredentials());
        }
        if (OwnAddress(builder.Configuration.Value) is { } own)
            builder.AddHocon(Hocon.Section("akka.remote.dot-netty.tcp", ("hostname", own.Host), ("port", own.Port)), HoconAddMode.Append);
        // Our own transport does this by itself, also after WithRemoting.
        if (options.SingleNode == true)
            builder.AddHocon(Hocon.Section("akka.remote.dot-netty.tcp", ("hostname", SingleNode.Host), ("port", 0)), HoconAddMode.Prepend);
        else
            TlsOptions.AddFiles(builder, options.Certificate, options.Authority);
        if (options.Insecure is { } isInsecure)
            TlsOptions.SetInsecure(builder, isInsecure);
        if (options.Setup is { } setup)
            builder.AddSetup(setup);
        builder.WithGuard(NodeListenGuard.Check).WithDefaults(options.UseSleepingScheduler);
        StartChecks.Add(builder, SingleNodeCheck.Run);
        builder.AddStartup((system, _) => SpeedAdvice.Log(system));
        builder.WithHealthCheck(PaxosLivenessCheck.Name, new PaxosLivenessCheck(), HealthStatus.Unhealthy, [PaxosLivenessCheck.Tag]);
        return ClusterRole.In(builder.Configuration.Value) is ""
            ? builder.WithPaxosExtension<PaxosExtensionProvider>(options.WaitUntilReady)
            : builder.WithPaxosExtension<PaxosByRoleProvider>(options.WaitUntilReady);
    }

    /// <inheritdoc cref="WithPaxos(AkkaConfigurationBuilder, PaxosOptions)"/>
    public static AkkaConfigurationBuilder WithPaxos(this AkkaConfigurationBuilder builder, Action<PaxosOptions> configure)
    {
        var options = new PaxosOptions();
        configure(options);
        return builder.WithPaxos(options);
    }

    /// <inheritdoc cref="WithPaxos(AkkaConfigurationBuilder, PaxosOptions)"/>
    /// <param name="section">Has the properties of <see cref="PaxosOptions"/> as its keys.</param>
    /// <param name="configure">Changes the options afterwards.</param>
    /// <exception cref="PaxosConfigurationException">The section is missing, or has an unknown key or a wrong value.</exception>
    public static AkkaConfigurationBuilder WithPaxos(
        this AkkaConfigurationBuilder builder, IConfiguration section, Action<PaxosOptions>? configure = null)
    {
        var options = StrictBinder.Bind(section, configure);
        options.Database?.Source = section.GetSection(nameof(options.Database));
        return builder.WithPaxos(options);
    }

    /// <summary>
    /// Lets the app call a Paxos cluster of which it is not a member. Remoting is turned on, with the settings that Paxos recommends. It
    /// listens on a free port of 127.0.0.1, unless the app chooses a host or a port, or uses Akka.Cluster.
    /// </summary>
    public static AkkaConfigurationBuilder WithPaxosClient(this AkkaConfigurationBuilder builder, PaxosClientOptions options)
    {
        SettingCheck.RefuseMisreadSubstitution(builder.Configuration.Value);
        builder.AddHocon(options.ToHocon(), HoconAddMode.Prepend);
        builder.AddHocon(Hocon.Section("akka.remote.dot-netty.tcp", ("port", 0)), HoconAddMode.Append);
        TlsOptions.AddFiles(builder, options.Certificate, options.Authority);
        if (options.Insecure is { } isInsecure)
            TlsOptions.SetInsecure(builder, isInsecure);
        return builder.WithGuard(ClientSettings.Check).WithDefaults().WithPaxosExtension<PaxosClientProvider>(options.WaitUntilReady);
    }

    /// <inheritdoc cref="WithPaxosClient(AkkaConfigurationBuilder, PaxosClientOptions)"/>
    public static AkkaConfigurationBuilder WithPaxosClient(this AkkaConfigurationBuilder builder, Action<PaxosClientOptions> configure)
    {
        var options = new PaxosClientOptions();
        configure(options);
        return builder.WithPaxosClient(options);
    }

    /// <inheritdoc cref="WithPaxosClient(AkkaConfigurationBuilder, PaxosClientOptions)"/>
    /// <param name="section">Has the properties of <see cref="PaxosClientOptions"/> as its keys.</param>
    /// <param name="configure">Changes the options afterwards.</param>
    /// <exception cref="PaxosConfigurationException">The section is missing, or has an unknown key or a wrong value.</exception>
    public static AkkaConfigurationBuilder WithPaxosClient(
        this AkkaConfigurationBuilder builder, IConfiguration section, Action<PaxosClientOptions>? configure = null) =>
        builder.WithPaxosClient(StrictBinder.Bind(section, configure));

    /// <summary>
    /// Makes an Akka.Cluster app safe from partitions. The split brain resolver, all singletons, shards and sharded daemon processes use
    /// leases of Paxos, with timeouts that fit together, and a removed node exits. Call it on all nodes, before or after
    /// <c>WithClustering</c>.
    /// </summary>
    /// <remarks>
    /// In a running cluster, deploy <c>WithPaxos</c> first. The app's own options win, and so does HOCON that it has added before or
    /// prepends later. The app does not start with settings that let both sides of a partition, or two singletons, run.
    /// </remarks>
    /// <param name="quickTakeover">
    /// True: singletons and shards move after about 10 s instead of 45 s. This needs fencing tokens: each of their writes must carry
    /// <see cref="PaxosLease.FencingToken"/>, because nothing else stops a paused holder.
    /// </param>
    public static AkkaConfigurationBuilder WithPaxosSplitBrainProtection(
        this AkkaConfigurationBuilder builder, bool quickTakeover = false) => SplitBrainProtection.Add(builder, quickTakeover);

    /// <summary>
    /// Changes the times of the lease for the split brain resolver, cluster singletons and shards. The app names the lease as their
    /// <c>LeaseImplementation</c>. <c>WithPaxos</c> and <c>WithPaxosClient</c> include this call with the default times.
    /// </summary>
    public static AkkaConfigurationBuilder WithPaxosLease(this AkkaConfigurationBuilder builder) =>
        builder.WithPaxosLease(new PaxosLeaseOption());

    /// <inheritdoc cref="WithPaxosLease(AkkaConfigurationBuilder)"/>
    public static AkkaConfigurationBuilder WithPaxosLease(this AkkaConfigurationBuilder builder, PaxosLeaseOption options)
    {
        options.Apply(builder);
        return builder;
    }

    /// <inheritdoc cref="WithPaxosLease(AkkaConfigurationBuilder)"/>
    public static AkkaConfigurationBuilder WithPaxosLease(this AkkaConfigurationBuilder builder, Action<PaxosLeaseOption> configure)
    {
        var options = new PaxosLeaseOption();
        configure(options);
        return builder.WithPaxosLease(options);
    }

    /// <summary>
    /// Adds the health check <c>paxos.ready</c>, which fails while calls are not served. Do not use
    /// it to decide whether to restart the app, because a restart does not bring a majority back.
    /// </summary>
    /// <param name="failureStatus">Null: <see cref="HealthStatus.Unhealthy"/>.</param>
    /// <param name="tags">Null: <c>ready</c>. Akka.Hosting always adds <c>akka</c>.</param>
    public static AkkaConfigurationBuilder WithPaxosReadinessCheck(
        this AkkaConfigurationBuilder builder, HealthStatus? failureStatus = null, IEnumerable<string>? tags = null) =>
        builder.WithHealthCheck("paxos.ready", new PaxosReadinessCheck(), failureStatus, tags ?? ["ready"]);

    /// <summary>
    /// Lets the app inject <see cref="IPaxos"/>, <see cref="IRegisterStore"/> and <see cref="ICoordination"/>. A member can also inject
    /// <see cref="IMembers"/> and <see cref="PaxosExtension"/>, and a client <see cref="PaxosClient"/>. The actor system must have
    /// <c>WithPaxos</c> or <c>WithPaxosClient</c>.
    /// </summary>
    public static IServiceCollection AddPaxos(this IServiceCollection services)
    {
        services.TryAddSingleton(provider => Started<PaxosExtension>(provider) ?? throw (Started<PaxosByRole>(provider) is null
            ? AppCalls.Missing("WithPaxos")
            : new InvalidOperationException("This node is a client, because it lacks the role in paxos.cluster-role. Inject IPaxos.")));
        services.TryAddSingleton(provider => Started<PaxosClient>(provider) ?? throw AppCalls.Missing("WithPaxosClient"));
        services.TryAddSingleton(AppCalls.Of);
        // Not through the injected IPaxos, because its decorator may inject ICoordination.
        services.TryAddSingleton<ICoordination>(provider => new InjectedCoordination(AppCalls.Of(provider)));
        services.TryAddSingleton(provider => provider.GetRequiredService<PaxosExtension>().Members);
        services.TryAddSingleton(provider => provider.GetRequiredService<IPaxos>().Registers);
        return services;
    }

    /// <summary>
    /// Campaigns while the host runs, and runs <typeparamref name="T"/> whenever this process leads. Each term resolves it from its own
    /// scope. The actor system must have <c>WithPaxos</c> or <c>WithPaxosClient</c>.
    /// </summary>
    /// <remarks>A repeated call has no effect. A class with two elections runs once for each.</remarks>
    /// <param name="election">The name of the election, which is the same in all processes.</param>
    /// <param name="options">The time after which another process takes over from a dead leader. Null: 15 s.</param>
    /// <param name="value">Names this process while it leads, as in <see cref="IElection.CampaignAsync"/>. Null: <c>HOST/PID</c>.</param>
    /// <exception cref="ArgumentException">Another class has this election, or an earlier call has given it other arguments.</exception>
    public static IServiceCollection AddLeaderService<T>(
        this IServiceCollection services, string election, LockOptions? options = null, string? value = null)
        where T : class, ILeaderService => LeaderCandidates.Add<T>(services, election, options ?? new(), value).AddPaxos();

    /// <summary>
    /// Makes the registers with a prefix a source of the app's configuration, which follows their changes. A register has one value or a
    /// JSON document, and each <c>/</c> in the rest of its key is a <c>:</c>. The actor system must have <c>WithPaxos</c> or
    /// <c>WithPaxosClient</c>.
    /// </summary>
    /// <remarks>
    /// The app's hosted services and actors are created when each register has a good value. Until then, a web app answers 503, except on
    /// the routes of <c>MapHealthChecks</c>, <c>MapPaxosAdmin</c> and <c>MapPaxosData</c>, and the health check <c>paxos.configuration</c>
    /// fails. Later, a register that does not parse or bind keeps its last good value.
    /// </remarks>
    /// <param name="section">The section that gets the values. Null: the root, in which registers cannot set <c>Paxos</c>.</param>
    /// <exception cref="ArgumentException">The section is <c>Paxos</c>, or lies in it.</exception>
    /// <exception cref="InvalidOperationException">A web app lacks the package Paxos.AspNetCore.</exception>
    public static IHostApplicationBuilder AddPaxosConfiguration(this IHostApplicationBuilder builder, string prefix, string? section = null)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        FirstLoad.Add(builder, prefix, section);
        return builder;
    }

    private static T? Started<T>(IServiceProvider provider)
        where T : class, IExtension =>
        provider.GetRequiredService<ActorSystem>().TryGetExtension<T>(out var extension) ? extension : null;


    // Akka.NET creates the extensions in this order.
    private static AkkaConfigurationBuilder WithPaxosExtension<T>(this AkkaConfigurationBuilder builder, bool waitsUntilReady)
        where T : IExtensionId
    {
        builder.WithExtension<T>().WithExtension<RegisteredGateway.Provider>().AddStartup((system, _) => HostedStop.Install(system));
        return waitsUntilReady ? builder.AddStartup((system, _) => HostedStart.WaitUntilReadyAsync(system)) : builder;
    }

    // An actor system has one setup of each type, but may be a node and a client.
    internal static AkkaConfigurationBuilder WithGuard(this AkkaConfigurationBuilder builder, Action<ActorSystem> check)
    {
        var earlier = builder.Setups.OfType<ListenGuard>().SingleOrDefault();
        builder.Setups.RemoveWhere(setup => setup == earlier);
        return builder.AddSetup(new ListenGuard(earlier?.Check + check));
    }

    private static AkkaConfigurationBuilder WithDefaults(this AkkaConfigurationBuilder builder, bool usesSleepingScheduler = true)
    {
        var remoting = PaxosExtension.RemotingConfig();
        var logging = ConfigurationFactory.ParseString($"{Loggers} = [\"{typeof(LoggerFactoryLogger).AssemblyQualifiedName}\"]");
        WeakDefault.Add(builder, Loggers, logging);
        WeakDefault.Add(builder, Scheduler, usesSleepingScheduler ? remoting : ConfigurationFactory.Default());
        return builder
            .AddHocon("akka.actor.provider = remote", HoconAddMode.Append)
            .AddHocon(remoting, HoconAddMode.Append)
            .WithPaxosLease();
    }

    // Null: the settings do not name the node's address. When the node starts, it says what is wrong.
    private static Address? OwnAddress(Config config)
    {
        var node = config.GetString("paxos.node")?.Trim('\'', '"') is { Length: > 0 } id ? id : PaxosSettings.ShortHostName;
        var text = config.GetString($"paxos.members.\"{node}\".address") ?? config.GetString("paxos.address");
        if (text?.Contains("://", StringComparison.Ordinal) == false)
            text = $"akka.tcp://node@{text}";
        return text is not null && ActorPath.TryParseAddress(text, out var address) ? address : null;
    }
}
