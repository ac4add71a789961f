using Akka.Hosting;
using Paxos.Actors.Settings;

namespace Paxos.Hosting;

/// <summary>Turns the options for TLS, which members and clients share, into settings.</summary>
internal static class TlsOptions
{
    private const string Transport = "akka.remote.dot-netty.tcp";

    /// <remarks>An empty string counts as unset, so that appsettings.Development.json can clear a path of appsettings.json.</remarks>
    public static void AddFiles(AkkaConfigurationBuilder builder, string? certificate, string? authority)
    {
        if (certificate is { Length: > 0 })
        {
            builder.AddHocon(Hocon.Section(Transport, ("enable-ssl", true)), HoconAddMode.Prepend);
            builder.AddHocon(Hocon.Section($"{Transport}.ssl.certificate", ("path", certificate)), HoconAddMode.Prepend);
        }
        if (authority is { Length: > 0 })
            builder.AddHocon(Hocon.Section("paxos.tls", ("authority", authority)), HoconAddMode.Prepend);
    }

    /// <summary>Permits or forbids plain TCP for remoting. Other ports keep their permissions.</summary>
    public static void SetInsecure(AkkaConfigurationBuilder builder, bool isInsecure)
    {
        var others = (SettingReader.TextsOf(builder.Configuration.Value.GetValue("paxos.insecure")) ?? []).Except([OpenPort.Nodes]);
        builder.AddHocon(Hocon.Section("paxos", ("insecure", isInsecure ? others.Append(OpenPort.Nodes) : others)), HoconAddMode.Prepend);
    }
}
