using System.Text;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Remote;
using Paxos.Remoting;

namespace Paxos.Node.Hosting;

/// <summary>Lets Akka's switches have the same forms as those of Paxos. Akka itself does not understand <c>True</c> or <c>ON</c>.</summary>
internal static class AkkaFlags
{
    public static Config Defaults() =>
        ConfigurationFactory.Default().WithFallback(ConfigurationFactory.FromResource<RemoteActorRefProvider>("Akka.Remote.Configuration.Remote.conf"));

    /// <summary>Sets each switch that Akka would not understand to <c>on</c> or <c>off</c>.</summary>
    public static void Respell(StringBuilder hocon, Config given)
    {
        // Most files have no such value, and then the defaults are not parsed.
        var defaults = new Lazy<Config>(Defaults);
        Visit("akka", NodeConfiguration.Find(given, "akka"));

        void Visit(string path, HoconValue? value)
        {
            foreach (var (name, inner) in value?.GetObject()?.Items ?? [])
                Visit($"{path}.{name}", inner);
            if (value?.GetString() is { } text && !IsSwitch(text) && SettingText.Flag(text) is { } isOn
                && IsSwitch(NodeConfiguration.Find(defaults.Value, path)?.GetString()))
            {
                NodeConfiguration.Set(hocon, path, isOn ? "on" : "off");
            }
        }
    }

    private static bool IsSwitch(string? text) => text is "on" or "off" or "true" or "false";
}
