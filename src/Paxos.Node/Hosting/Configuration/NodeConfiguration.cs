using System.Globalization;
using System.Net;
using System.Text;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Paxos.Actors;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Actors.Storage;
using Paxos.Actors.Transport;
using Paxos.Protocol;
using Paxos.Remoting;
using Paxos.ZooKeeper;

namespace Paxos.Node.Hosting;

/// <summary>The checked configuration of a node, from the file and the command line.</summary>
internal sealed class NodeConfiguration
{
    public const string SystemName = "paxos";

    private const int DefaultPort = 4053;
    private const string Https = "https://";
    private const string WithTls = "tls://";
    private const string Authority = "paxos.tls.authority";

    // If one of these is on, the node has a certificate.
    private static readonly string[] TlsSwitches = ["akka.remote.dot-netty.tcp.enable-ssl", "paxos.tls.accept-both"];

    private static readonly HostPort DefaultHttp = new("127.0.0.1", 8080);

    // A configuration file may override these defaults.
    private const string ProgramDefaults = $$"""
        akka {
          actor.provider = remote
          loggers = ["Paxos.Node.Hosting.ConsoleLogger, paxos"]
          loglevel = INFO
          stdout-loglevel = OFF
          log-dead-letters = off
          log-dead-letters-during-shutdown = off
          # The program ends in its own order. Otherwise, Environment.Exit would wait for this order again.
          coordinated-shutdown.run-by-clr-shutdown-hook = off

          # This process has only our actors, so it needs no further threads.
          actor.default-dispatcher.executor = "Paxos.Remoting.SameThreadExecutor, Paxos.Remoting"
          actor.internal-dispatcher.executor = "Paxos.Remoting.SameThreadExecutor, Paxos.Remoting"

          # Other systems can send messages to these actors. They can neither stop actors here nor start their own.
          remote.untrusted-mode = on
          remote.trusted-selection-paths = ["/user/{{AkkaTransport.EndpointName}}", "/user/{{CallContract.Receptionist}}"]
          actor {
            serializers {
              json = "Paxos.Node.Hosting.NoSerializer, paxos"
              akka-system-msg = "Paxos.Node.Hosting.NoSerializer, paxos"
            }
            serialization-settings {
              json.id = 1
              akka-system-msg.id = 22
            }
          }
        }
        # An existing node keeps its logs in paxos.sqlite-journal.
        paxos.journal-plugin = "paxos.segment-journal"
        """;

    public static Config Defaults => ConfigurationFactory.ParseString(ProgramDefaults).WithFallback(PaxosExtension.RemotingConfig());

    private NodeConfiguration(
        Config akka, PaxosSettings settings, HostPort remoting, HostPort http, bool isHttps, IReadOnlyList<string> httpHosts)
    {
        HttpHosts = httpHosts;
        Akka = akka;
        Settings = settings;
        Remoting = remoting;
        Http = http;
        IsHttps = isHttps;
    }

    public Config Akka { get; }

    public PaxosSettings Settings { get; }

    public HostPort Remoting { get; }

    public HostPort Http { get; }

    /// <summary>The HTTP server uses TLS, with the same certificates as between nodes.</summary>
    public bool IsHttps { get; }

    /// <summary>The HTTP port, if everyone may use it.</summary>
    public OpenPort? OpenHttp => HttpPort(Http, Settings);

    public string HttpUrl => $"{(IsHttps ? Uri.UriSchemeHttps : Uri.UriSchemeHttp)}://{Http}";

    /// <summary>The names under which clients reach the HTTP server.</summary>
    public IReadOnlyList<string> HttpHosts { get; }

    /// <summary>Warnings about variables and members. The library logs those about other settings when the node starts.</summary>
    public IReadOnlyList<string> InputWarnings { get; private init; } = [];

    /// <summary>A warning if the number of voters is a poor choice.</summary>
    public string? Warning
    {
        get
        {
            if (Settings.Join)
                return null;
            var voters = Settings.Members.Values.Count(member => member.Roles.HasFlag(NodeRoles.Acceptor));
            if (voters == 1)
                return "1 voter: when this node is down nothing can be decided, and its disk has the only copy. Three voters survive the loss of one.";
            return voters % 2 == 0
                ? $"{voters} voters survive the loss of {Quorum.LossesSurvivedBy(voters)}, no more than {voters - 1} would. "
                    + $"Use {voters - 1} or {voters + 1}."
                : null;
        }
    }

    /// <exception cref="UsageException">An option or a setting is missing or wrong.</exception>
    public static NodeConfiguration Compose(NodeOptions options)
    {
        var members = options.Members is null ? null : MemberList.Parse(options.Members);
        var bind = options.Bind is null ? (HostPort?)null : HostPort.Parse(options.Bind, "--bind");
        var http = options.Http is null ? (HostPort?)null : HostPort.Parse(WithoutScheme(options.Http), "--http", HostPort.UsualHttpPort);
        CheckOptions(options, members, bind);

        var file = options.ConfigFile is null ? "" : NodeFile.Read(options.ConfigFile);
        // All are one text, so that a later list of members replaces an earlier one. Akka would merge a fallback's list.
        Config With(EnvironmentSettings variables, string afterFile = "") => NodeFile.Parse(
            options.ConfigFile ?? "the options", $"{file}\n{afterFile}\n{variables.ToHocon()}\n{ToHocon(options, members, bind)}");
        var given = With(options.Environment);
        var settings = ReadSettings(options.ConfigFile, given, bind);
        if (settings.Init && !ReadSettings(options.ConfigFile, With(options.Environment, "paxos.init = off"), bind).Init)
        {
            throw new UsageException($"{options.ConfigFile}: remove paxos.init. In a file, it would found an empty cluster whenever "
                + "the volumes are missing. Run 'paxos init' once, or pass --init to one start.");
        }
        ExistingNode.Check(settings, options.Environment, variables => TryReadSettings(With(variables)));
        List<string> warnings = [.. options.Environment.Warnings, .. SimilarMembers(settings)];
        CheckRemoting(given, settings);
        var self = HostPort.Parse(WithoutSystem(settings.Self.Address), MembersSource(options, settings));
        if (options.Membership.Address is { } address && HostPort.Parse(address, "--address") != self)
            throw new UsageException($"--address: the list of members gives node {settings.Node} the address {self}. Change it there.");
        var listen = (bind ?? Listen(given, self)).ToListen();
        var serve = http ?? (settings.HttpAddress is { } announced ? FromUrl(announced) : DefaultHttp);
        var isHttps = (options.Http ?? settings.HttpAddress)?.Trim().StartsWith(Https, StringComparison.OrdinalIgnoreCase) == true;
        CheckHttps(given, settings, isHttps);
        var all = Derive(given, settings, self, listen, serve, isHttps).WithFallback(given).WithFallback(Defaults);
        CheckPorts(all, settings, serve);
        var announcedHost = Uri.TryCreate(settings.HttpAddress, UriKind.Absolute, out var uri) ? uri.Host : serve.Host;
        string[] hosts =
            [serve.Host, announcedHost, self.Host, listen.Host, Environment.MachineName, Dns.GetHostName(), .. settings.HttpHosts];
        return new NodeConfiguration(all, settings, listen, serve, isHttps, hosts) { InputWarnings = warnings };
    }

    private static void CheckOptions(NodeOptions options, IReadOnlyDictionary<string, HostPort>? members, HostPort? bind)
    {
        if (options.Id is { } id)
        {
            NodeIds.Check(id, "--id");
            // A node that is not in --members joins or has joined the cluster. The others reach it at --bind.
            var hasAddress = bind is { IsWildcard: false } || options.Membership.Address is not null;
            if (members is not null && !members.ContainsKey(id) && !options.Membership.AutoJoin && (options.Bootstrap || !hasAddress))
            {
                throw new UsageException(
                    $"--id: '{id}' is not one of --members ({string.Join(", ", members.Keys)}). A node that joins them needs --join, and also --bind HOST:PORT, "
                    + "the address at which they reach it.");
            }
        }
        if (options.Bootstrap && options.Join)
            throw new UsageException("--join: use either --join or --bootstrap. With --join a new node joins an existing cluster, and with --bootstrap it starts a new one.");
        if (options.Data is { } data && string.IsNullOrWhiteSpace(data))
            throw new UsageException("--data: the directory's name is empty.");
        if (options.ConfigFile is null)
            RequireAll(options);
    }

    private static void CheckHttps(Config given, PaxosSettings settings, bool isHttps)
    {
        if (isHttps && TlsSwitches.All(setting => SettingText.Flag(Find(given, setting)?.GetString() ?? "") != true))
            throw new UsageException("HTTPS needs a certificate. Create it with 'paxos certificates', and use --certificate and --authority.");
        if (settings.HasHttpUsers && !isHttps)
            throw new UsageException("paxos.http-users: tokens need HTTPS. Begin --http or paxos.http-address with https://.");
        if (settings.HasHttpUsers && SettingText.Unquoted(Find(given, Authority)?.GetString() ?? "").Length == 0)
            throw new UsageException($"paxos.http-users: set {Authority} or --authority. "
                + "Otherwise, a certificate from another CA could authenticate as a user.");
    }

    private static Config Derive(Config given, PaxosSettings settings, HostPort self, HostPort listen, HostPort serve, bool isHttps)
    {
        var derived = new StringBuilder();
        AkkaFlags.Respell(derived, given);
        Set(derived, "paxos.log-format", settings.LogFormat);
        // The node listens on the first address, and the others know it by the public one.
        Set(derived, "akka.remote.dot-netty.tcp.hostname", listen.Host);
        Set(derived, "akka.remote.dot-netty.tcp.port", Text(listen.Port));
        Set(derived, "akka.remote.dot-netty.tcp.public-hostname", self.Host);
        Set(derived, "akka.remote.dot-netty.tcp.public-port", Text(self.Port));
        if (settings.HttpAddress is null)
            Set(derived, "paxos.http-address", (isHttps ? Https : "http://") + (serve.IsWildcard ? serve with { Host = self.Host } : serve));
        // The file has settings for a journal, but selects none. They must apply, and the node's data may be in that journal's database.
        if (!given.HasPath("paxos.journal-plugin") && Array.Find(["paxos.journal", "paxos.segment-journal", "paxos.sqlite-journal"], given.HasPath) is { } journal)
            Set(derived, "paxos.journal-plugin", journal);
        return ConfigurationFactory.ParseString(derived.ToString());
    }

    private static void CheckPorts(Config all, PaxosSettings settings, HostPort serve)
    {
        try
        {
            // The transport would report these only after the actor system has begun to start.
            var transport = new TransportReader(all);
            transport.File(Authority);
            transport.Duration("paxos.tls.handshake-timeout", TimeSpan.Zero);
            OpenPort.Check(
                settings,
                [
                    OpenPort.OfNodes(all.WithFallback(PaxosExtension.DefaultConfig())),
                    HttpPort(serve, settings),
                    .. ZooKeeperOptions.Read(all)?.OpenPorts ?? [],
                ]);
        }
        catch (Exception e) when (e is PaxosConfigurationException or ConfigurationException)
        {
            throw new UsageException(e.Message);
        }
    }

    // A variable in capitals cannot name the member B_2, so it adds a member b-2.
    private static IEnumerable<string> SimilarMembers(PaxosSettings settings) => settings.Members.Keys
        .GroupBy(id => id.ToString().Replace('_', '-'), StringComparer.OrdinalIgnoreCase)
        .Where(similar => similar.Count() > 1)
        .Select(similar => $"paxos.members has {string.Join(" and ", similar)}, which are different members, because ids are case-sensitive. "
            + "In a variable that begins with PAXOS__MEMBERS__, an id is read in lower case and with hyphens.");

    private static PaxosSettings? TryReadSettings(Config given)
    {
        try
        {
            return ReadSettings(file: null, given);
        }
        catch (UsageException)
        {
            return null;
        }
    }

    private static OpenPort? HttpPort(HostPort serve, PaxosSettings settings) =>
        settings.HasHttpUsers || OpenPort.IsLocal(serve.Host) ? null : new OpenPort(
            OpenPort.Http,
            serve.ToString(),
            "read and write everything, and change the members",
            "To prevent that, begin the address with https://, and turn on paxos.http-users (--users).");

    private static void RequireAll(NodeOptions options)
    {
        var environment = NodeFile.Parse("the environment", options.Environment.ToHocon());
        var missing = new List<string>();
        if (options.Id is null && !environment.HasPath("paxos.node") && !options.Membership.AutoJoin && !environment.HasPath("paxos.auto-join"))
            missing.Add("--id ID");
        if (options.Members is null && !environment.HasPath("paxos.members") && options.Membership.Founders is null && !environment.HasPath("paxos.founders"))
            missing.Add(options.Membership.Discover is null ? "--members a=HOST:PORT,b=..." : "--founders a,b,...");
        if (options.Data is null && !environment.HasPath("paxos.data-dir"))
            missing.Add("--data DIR");
        if (missing.Count > 0)
            throw new UsageException($"without --config FILE a node also needs {string.Join(" and ", missing)}.");
    }

    private static PaxosSettings ReadSettings(string? file, Config given, HostPort? bind = null)
    {
        if (Find(given, "paxos")?.IsObject() == false)
            throw new UsageException($"{file}: the setting paxos is no section. Write paxos {{ }}, with the settings inside the braces.");
        try
        {
            SettingCheck.Run(given, ZooKeeperOptions.DefaultConfig());
            AkkaDurations.Check(given);
            var own = new HostPort(Dns.GetHostName(), bind?.Port ?? DefaultPort);
            return new PaxosSettings(given.WithFallback(PaxosExtension.DefaultConfig()).GetConfig("paxos"), own.ToString());
        }
        catch (PaxosConfigurationException e)
        {
            throw new UsageException(file is null ? e.Message : $"{file}: {e.Message}");
        }
    }

    // Akka.Remote drops messages that are not addressed to its public address. So that must be the member's address.
    private static void CheckRemoting(Config given, PaxosSettings settings)
    {
        foreach (var setting in (string[])["akka.remote.dot-netty.tcp.public-hostname", "akka.remote.dot-netty.tcp.public-port"])
        {
            if (Find(given, setting) is not null)
            {
                throw new UsageException(
                    $"{setting} is set, but the other nodes use {settings.AddressSetting}. Remove the setting. "
                    + "If this node must listen on another address, set hostname and port in the same section, or --bind.");
            }
        }
    }

    private static HostPort Listen(Config given, HostPort self)
    {
        const string Host = "akka.remote.dot-netty.tcp.hostname";
        const string Port = "akka.remote.dot-netty.tcp.port";
        var (host, port) = (self.Host, self.Port);
        if (Find(given, Host) is { } givenHost)
            host = givenHost.GetString() ?? throw new UsageException($"{Host} is no text: write a host name or an address.");
        if (Find(given, Port) is { } givenPort && !(int.TryParse(givenPort.GetString(), NumberStyles.None, CultureInfo.InvariantCulture, out port) && port <= 65535))
            throw new UsageException($"{Port}: '{givenPort.GetString()}' is no port: it takes 1 to 65535.");
        return new HostPort(host, port);
    }

    /// <summary>Returns null if a part of the path is not a section. Akka's own lookup would throw.</summary>
    public static HoconValue? Find(Config given, string setting)
    {
        var found = given.Root;
        foreach (var word in setting.Split('.'))
        {
            if (found?.GetObject() is not { } section)
                return null;
            found = section.GetKey(word);
        }
        return found;
    }

    private static string WithoutSystem(string address)
    {
        const string Prefix = $"akka.tcp://{SystemName}@";
        return address.StartsWith(Prefix, StringComparison.Ordinal) ? address[Prefix.Length..] : address;
    }

    private static string WithoutScheme(string http) =>
        http.Trim().TrimEnd('/').Split("://", 2) is [var scheme, var address] && scheme.ToLowerInvariant() is "http" or "https"
            ? address
            : http.Trim().TrimEnd('/');

    private static string MembersSource(NodeOptions options, PaxosSettings settings) =>
        settings.AddressSetting == "paxos.address" ? settings.AddressSetting
        : options.Members is not null ? "--members"
        : $"{(options.ConfigFile is { } file ? $"{file}: " : "")}paxos.members.{settings.Node}.address";

    private static HostPort FromUrl(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out var uri)
        && (uri.Scheme == Uri.UriSchemeHttp || uri.Scheme == Uri.UriSchemeHttps)
        && uri.PathAndQuery == "/"
            ? new HostPort(uri.Host.Trim('[', ']'), uri.Port)
            : throw new UsageException($"paxos.http-address: '{url}' is no http://HOST:PORT or https://HOST:PORT.");

    private static string ToHocon(NodeOptions options, IReadOnlyDictionary<string, HostPort>? members, HostPort? bind)
    {
        var hocon = new StringBuilder(options.Tls);
        if (options.Id is { } id)
            Set(hocon, "paxos.node", id);
        if (options.Data is { } data)
            Set(hocon, "paxos.data-dir", data);
        if (options.ZooKeeper is { } zooKeeper)
        {
            var isSecure = zooKeeper.StartsWith(WithTls, StringComparison.OrdinalIgnoreCase);
            var address = HostPort.Parse(isSecure ? zooKeeper[WithTls.Length..] : zooKeeper, "--zookeeper", usualPort: 2181);
            Set(hocon, isSecure ? "paxos.zookeeper.secure-address" : "paxos.zookeeper.address", address.ToString());
        }
        if (options.Protocol is { } protocol)
            Set(hocon, "paxos.protocol", protocol);
        if (options.LogFormat is { } format)
            Set(hocon, "paxos.log-format", format);
        if (options.Users)
            Set(hocon, "paxos.http-users", "on");
        if (options.Insecure)
            hocon.AppendLine($"paxos.insecure = [{string.Join(", ", OpenPort.Names)}]");
        if (options.Init)
            Set(hocon, "paxos.init", "on");
        if (options.Bootstrap)
            Set(hocon, "paxos.bootstrap", "on");
        if (options.Join)
            Set(hocon, "paxos.join", "on");
        // The option --join turns off paxos.bootstrap from the file, and --bootstrap turns off paxos.join.
        if (options.Bootstrap != options.Join)
            Set(hocon, options.Join ? "paxos.bootstrap" : "paxos.join", "off");
        if (bind is { IsWildcard: false } own && members?.ContainsKey(options.Id ?? "") != true)
            Set(hocon, "paxos.address", own.ToString());
        if (members is not null)
            MemberList.Set(hocon, members);
        options.Membership.AppendTo(hocon);
        return hocon.ToString();
    }

    public static void Set(StringBuilder hocon, string setting, string value) =>
        hocon.Append(setting).Append(" = ").AppendLine(Quoted(value));

    public static string Quoted(string value) => PluginSection.Quoted(value);

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
