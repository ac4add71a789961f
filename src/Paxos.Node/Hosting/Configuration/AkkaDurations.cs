using Akka.Configuration;
using Akka.Configuration.Hocon;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Remoting;

namespace Paxos.Node.Hosting;

/// <summary>Refuses a duration of Akka that has no unit, which Akka would take for milliseconds.</summary>
internal static class AkkaDurations
{
    /// <exception cref="PaxosConfigurationException">The message names the setting.</exception>
    public static void Check(Config given)
    {
        // Most files have no number of Akka but the port, and then the defaults are not parsed.
        var defaults = new Lazy<Config>(AkkaFlags.Defaults);
        Visit("akka", NodeConfiguration.Find(given, "akka"));

        void Visit(string path, HoconValue? value)
        {
            foreach (var (name, inner) in value?.GetObject()?.Items.Where(item => item.Key != "port") ?? [])
                Visit($"{path}.{name}", inner);
            if (DurationMistake.WithoutUnit(path, value?.GetString()) is { } mistake
                && NodeConfiguration.Find(defaults.Value, path)?.GetString() is { } usual
                && SettingText.BareNumber(usual) is null && SettingText.Duration(usual) is not null)
            {
                throw new PaxosConfigurationException(mistake);
            }
        }
    }
}
