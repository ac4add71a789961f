using System.Collections;
using System.Text;
using Akka.Configuration;
using Akka.Remote;

namespace Paxos.Node.Configuration;

/// <summary>
/// Settings in environment variables. The name of the variable is the path of the setting in capitals, with two underscores for a dot and one
/// for a hyphen: <c>PAXOS__DATA_DIR</c> is <c>paxos.data-dir</c>.
/// </summary>
internal static class EnvironmentSettings
{
    private const string Paxos = "PAXOS__", Akka = "AKKA__", Members = "PAXOS__MEMBERS";

    /// <returns>The settings as HOCON.</returns>
    /// <exception cref="UsageException">A variable names no setting, or has a wrong value.</exception>
    public static string Read(IDictionary variables)
    {
        var hocon = new StringBuilder();
        foreach (var name in variables.Keys.Cast<string>().Order(StringComparer.Ordinal))
        {
            var value = (string?)variables[name] ?? "";
            if (name == Members)
            {
                MemberList.Set(hocon, MemberList.Parse(value, name));
                continue;
            }
            var isPaxos = name.StartsWith(Paxos, StringComparison.Ordinal);
            if (!isPaxos && !name.StartsWith(Akka, StringComparison.Ordinal))
                continue;
            var setting = name.Replace("__", ".").Replace('_', '-').ToLowerInvariant();
            NodeFile.CheckName(name, setting, isPaxos ? NodeFile.Settings() : AkkaSettings());
            if (value.TrimStart().StartsWith('['))
            {
                HoconOutline.Read(name, $"{setting} = {value}");
                hocon.Append(setting).Append(" = ").AppendLine(value);
            }
            else
            {
                NodeConfiguration.Set(hocon, setting, value);
            }
        }
        return hocon.ToString();
    }

    private static Config AkkaSettings() =>
        ConfigurationFactory.Default().WithFallback(ConfigurationFactory.FromResource<RemoteActorRefProvider>("Akka.Remote.Configuration.Remote.conf"));
}
