using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors.Settings;
using Paxos.Protocol.Log;
using Paxos.Remoting.Security;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Tests.Settings;

/// <summary>The defaults in the protocol's code and in reference.conf must be the same.</summary>
public sealed class DefaultsTests
{
    private static readonly LogSection Log = new PaxosSettings(ConfigurationFactory.ParseString("""
        node = a
        data-dir = unused
        memory-bytes = 8GiB
        members.a.address = "127.0.0.1:4053"
        """).WithFallback(PaxosExtension.DefaultConfig().GetConfig("paxos"))).Log;

    [Fact]
    public void Those_of_the_log_are_in_reference_conf() => Compare(LogOptions.Default, Log.Options);

    [Fact]
    public void Those_of_its_sessions_are_in_reference_conf() => Compare(LogSettings.Default, Log.Sessions);

    [Fact]
    public void Those_of_its_clients_are_in_reference_conf() => Compare(LogClientOptions.Default, Log.Clients);

    [Fact]
    public async Task Those_of_TLS_are_in_reference_conf()
    {
        var (code, settings) = (ActorSystem.Create("code"), ActorSystem.Create("settings", PaxosExtension.DefaultConfig()));
        Compare(new TlsSettings(code, ConfigurationFactory.Empty), new TlsSettings(settings, ConfigurationFactory.Empty));
        await Task.WhenAll(code.Terminate(), settings.Terminate());
    }

    [Fact]
    public void Those_of_the_port_for_nodes_are_in_reference_conf() =>
        Compare(new PortLimits(ConfigurationFactory.Empty), new PortLimits(PaxosExtension.DefaultConfig()));

    private static void Compare<T>(T code, T settings)
    {
        foreach (var property in typeof(T).GetProperties())
            Assert.Equal($"{property.Name} = {property.GetValue(code)}", $"{property.Name} = {property.GetValue(settings)}");
    }
}
