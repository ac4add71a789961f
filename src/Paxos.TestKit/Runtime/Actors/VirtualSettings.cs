using Akka.Configuration;
using Akka.Configuration.Hocon;
using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.Actors.Settings;

namespace Paxos.TestKit.Runtime;

/// <summary>The settings that put an actor system into virtual time.</summary>
internal static class VirtualSettings
{
    private static readonly string[] Dispatchers =
    [
        "akka.actor.default-dispatcher",
        "akka.actor.internal-dispatcher",
        "akka.actor.default-blocking-io-dispatcher",
        "akka.persistence.dispatchers.default-plugin-dispatcher",
        "akka.persistence.dispatchers.default-replay-dispatcher",
        "akka.persistence.dispatchers.default-stream-dispatcher",
        "paxos.journal-dispatcher",
        VirtualExecutor.JournalDispatcher,
    ];

    // A circuit breaker starts a timer without a clock for each call, which the fallback cannot take over.
    private static readonly string[] CircuitBreakers =
    [
        "paxos.journal",
        "paxos.sqlite-journal",
        "paxos.segment-journal",
        "akka.persistence.journal-plugin-fallback",
        "akka.persistence.snapshot-store-plugin-fallback",
    ];

    private static readonly string Required = $"""
        akka.actor.provider = {NameOf<VirtualRefProvider>()}
        akka.scheduler.implementation = {NameOf<VirtualScheduler>()}
        akka.loggers = [{NameOf<VirtualLogger>()}]
        akka.stdout-logger-class = {NameOf<VirtualLogger>()}
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka.coordinated-shutdown.run-by-clr-shutdown-hook = off
        {string.Join('\n', CircuitBreakers.Select(plugin => $"{plugin}.circuit-breaker.call-timeout = infinite"))}
        {string.Join('\n', Dispatchers.Select(OnLoop))}
        """;

    /// <summary>The phases in which a real node or client lets the app release its locks and sessions, as HOCON.</summary>
    public static readonly string ShutdownPhases =
        $"akka.coordinated-shutdown {{ {PaxosExtension.RemotingConfig().GetConfig("akka.coordinated-shutdown").Root} }}";

    private static readonly string Defaults = $"""
        akka.stdout-loglevel = INFO
        akka.log-dead-letters = off
        akka.remote.dot-netty.tcp.maximum-frame-size = {2 * IRegisterStore.MaxValueBytes}b
        {ShutdownPhases}
        """;

    /// <summary>Returns the settings of an actor system, with all its dispatchers on the loop.</summary>
    public static Config Apply(Config settings)
    {
        // The virtual network has no TLS, and nobody else is on it.
        var ports = (SettingReader.TextsOf(settings.GetValue("paxos.insecure")) ?? []).Union([OpenPort.Nodes]);
        var required = $"{Required}\npaxos.insecure = \"{string.Join(',', ports)}\"";
        var merged = ConfigurationFactory.ParseString($"{required}\n{string.Join('\n', DispatchersIn(settings.Root, "").Select(OnLoop))}")
            .WithFallback(settings)
            .WithFallback(ConfigurationFactory.ParseString(Defaults));
        // The root has all values. Akka would merge the chain of fallbacks again for each section that it reads.
        return merged.Root.ToConfig();
    }

    private static IEnumerable<string> DispatchersIn(HoconValue? section, string path)
    {
        if (section?.IsObject() != true)
            return [];
        var items = section.GetObject().Items;
        var isDispatcher = items.ContainsKey("executor")
            || (items.TryGetValue("type", out var type) && type.IsString() && type.GetString().EndsWith("Dispatcher", StringComparison.Ordinal));
        return isDispatcher && path.Length > 0 ? [path[1..]] : items.SelectMany(item => DispatchersIn(item.Value, $"{path}.\"{item.Key}\""));
    }

    public static string OnLoop(string dispatcher) =>
        $"{dispatcher}.type = Dispatcher\n{dispatcher}.executor = {NameOf<VirtualExecutor>()}";

    public static string NameOf(Type type) => $"\"{type.FullName}, {type.Assembly.GetName().Name}\"";

    private static string NameOf<T>() => NameOf(typeof(T));
}
