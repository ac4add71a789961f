using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport.DotNetty;
using Paxos.Actors.Exceptions;
using Paxos.Remoting;

namespace Paxos.Actors.Settings;

/// <summary>The checks of a node's settings that need no running actor system.</summary>
internal static class StartCheck
{
    /// <exception cref="PaxosConfigurationException">Artery is on.</exception>
    public static void RefuseArtery(Config config)
    {
        if (config.HasPath("akka.remote.artery.enabled") && new SettingReader(config.GetConfig("akka.remote"), "akka.remote").Flag("artery.enabled"))
        {
            throw SettingReader.Wrong(
                "akka.remote",
                "artery.enabled",
                "is on, but Paxos supports only the classic remoting. Artery ignores the address and the TLS settings in "
                + "akka.remote.dot-netty.tcp, so its port could be open to everyone. Turn it off");
        }
    }

    /// <summary>Akka.NET reads these settings. It would fail in the journal's calls, and would not name the setting.</summary>
    /// <exception cref="PaxosConfigurationException">A duration of the journal's circuit breaker cannot work.</exception>
    public static void CheckCircuitBreaker(Config journal, string path)
    {
        const string CallTimeout = "circuit-breaker.call-timeout";
        foreach (var setting in (string[])[CallTimeout, "circuit-breaker.reset-timeout", "recovery-event-timeout"])
        {
            if (journal.GetValue(setting) is { } value && DurationMistake.ForAkka($"{path}.{setting}", value) is { } mistake)
                throw new PaxosConfigurationException(mistake);
        }
        if (journal.GetValue(CallTimeout)?.GetTimeSpan() is { } timeout && (timeout == TimeSpan.Zero || timeout > TimerLimits.Delay))
            throw SettingReader.Wrong(path, CallTimeout, "must be longer than 0 and at most 49 days, or infinite");
    }

    public static OpenPort? OpenPortOf(ActorSystem system, Config config) =>
        SingleNode.IsOn(config) ? null : OpenPort.OfNodes(config, SslSetupOf(system));

    /// <summary>Returns the settings of TLS that the app has made in code, or null.</summary>
    public static DotNettySslSetup? SslSetupOf(ActorSystem system) =>
        system.Settings.Setup.Get<DotNettySslSetup>() is { HasValue: true, Value: var setup } ? setup : null;
}
