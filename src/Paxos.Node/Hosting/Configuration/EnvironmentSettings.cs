using System.Collections;
using System.Text;
using Akka.Configuration.Hocon;
using Paxos.Actors.Settings;
using Paxos.Remoting;

namespace Paxos.Node.Hosting;

/// <summary>
/// Settings in environment variables. The standard name of a variable is the path of the setting in capitals, with two underscores for a dot
/// and one for a hyphen: <c>PAXOS__DATA_DIR</c> is <c>paxos.data-dir</c>. <see cref="VariableName"/> has the other spellings.
/// </summary>
internal sealed record EnvironmentSettings(IReadOnlyList<EnvironmentSettings.Variable> Variables, IReadOnlyList<string> Warnings)
{
    public static readonly EnvironmentSettings None = new([], []);

    // The names of options, and of a setting of Akka, as people guess them.
    private static readonly Dictionary<string, string> Guesses = new(StringComparer.OrdinalIgnoreCase)
    {
        ["PAXOS_ID"] = "paxos.node",
        ["PAXOS_DATA"] = "paxos.data-dir",
        ["PAXOS_HTTP"] = "paxos.http-address",
        ["PAXOS_USERS"] = "paxos.http-users",
        ["AKKA_LOGLEVEL"] = "akka.loglevel",
    };

    /// <param name="Hocon">The lines that set the value.</param>
    internal sealed record Variable(VariableName Name, string Hocon);

    public string ToHocon() => string.Concat(Variables.Select(variable => variable.Hocon));

    /// <exception cref="UsageException">A variable names no setting, has a wrong value, or contradicts another one.</exception>
    public static EnvironmentSettings Read(IDictionary variables)
    {
        var paxos = new Lazy<HoconObject>(() => NodeFile.Settings().Root.GetObject());
        var akka = new Lazy<HoconObject>(() => AkkaFlags.Defaults().Root.GetObject());
        var warnings = new List<string>();
        var given = new List<(VariableName Name, string Value)>();
        foreach (var name in variables.Keys.Cast<string>().Order(StringComparer.Ordinal))
        {
            if (VariableName.Words(name.ToLowerInvariant()) is not [("paxos" or "akka") and var prefix, _, ..])
            {
                if (name is "PAXOS_CERTIFICATE" or "PAXOS_AUTHORITY")
                    warnings.Add($"The variable {name} is for the commands of clients. A node takes --{name["PAXOS_".Length..].ToLowerInvariant()}.");
                else if (SettingNear(name, paxos) is { } near)
                    warnings.Add($"The variable {name} is ignored. Did you mean {VariableName.Of(near)}?");
                continue;
            }
            var defaults = prefix == "paxos" ? paxos.Value : akka.Value;
            var parsed = VariableName.Parse(name, defaults);
            if (!parsed.IsStandard && string.IsNullOrWhiteSpace((string?)variables[name]))
                warnings.Add($"The variable {name} is ignored, because it is empty.");
            else if (SettingNames.HintIfUnknown(parsed.Setting, defaults) is not { } hint)
                given.Add((parsed, ValueOf(parsed, (string?)variables[name] ?? "", warnings)));
            else if (parsed.IsStandard)
                throw new UsageException($"{name}: there is no setting '{parsed.Setting}'.{hint}");
            else
                warnings.Add($"The variable {name} is ignored, because there is no setting '{parsed.Setting}'.{hint}");
        }
        // In this order, the list of members comes before the settings of single members.
        var settings = given.GroupBy(variable => variable.Name.Setting).OrderBy(group => group.Key, StringComparer.Ordinal);
        return new EnvironmentSettings([.. settings.Select(group => Choose([.. group], warnings))], warnings);
    }

    // An env file of Docker keeps the quotes and the carriage return.
    private static string ValueOf(VariableName name, string value, List<string> warnings)
    {
        var (trimmed, unquoted) = (value.Trim(), SettingText.Unquoted(value));
        if (name.Setting.EndsWith(".password", StringComparison.Ordinal))
        {
            if (trimmed != unquoted)
                warnings.Add($"The variable {name.Name} has quotes around its value. They are taken as part of the password.");
            return trimmed;
        }
        // The levels of Microsoft.Extensions.Logging.
        if (name.Setting == "akka.loglevel")
            return unquoted.ToUpperInvariant() switch { "TRACE" => "DEBUG", "INFORMATION" => "INFO", "WARN" => "WARNING", "CRITICAL" => "ERROR", "NONE" => "OFF", var level => level };
        // The reader of a path removes the quotes, after it has checked that the literal path is not in use.
        return name.Setting is "paxos.data-dir" or "paxos.tls.authority" or "akka.remote.dot-netty.tcp.ssl.certificate.path" ? trimmed : unquoted;
    }

    // Returns the variable that applies, of all that name one setting.
    private static Variable Choose(List<(VariableName Name, string Value)> spellings, List<string> warnings)
    {
        List<Variable> candidates = [.. spellings.Where(given => given.Name.Index is null).Select(given => ToVariable(given.Name, given.Value))];
        var items = spellings.Where(given => given.Name.Index is not null).OrderBy(given => given.Name.Index).Distinct().ToList();
        if (items.GroupBy(item => item.Name.Index).FirstOrDefault(same => same.DistinctBy(item => item.Value).Count() > 1) is { } twice)
            throw new UsageException($"{string.Join(" and ", twice.Select(item => item.Name.Name))} have different values. Remove one.");
        if (items.Count > 0)
            candidates.Insert(0, ToList(items[0].Name, items.DistinctBy(item => item.Name.Index).Select(item => item.Value)));
        var chosen = candidates.FindLast(candidate => candidate.Name.IsStandard) ?? candidates[0];
        foreach (var other in candidates.Where(candidate => candidate.Hocon != chosen.Hocon))
        {
            var conflict = $"{chosen.Name.Name} and {other.Name.Name} set {chosen.Name.Setting} to different values.";
            warnings.Add(chosen.Name.IsStandard ? $"{conflict} {chosen.Name.Name} applies. Remove one." : throw new UsageException($"{conflict} Remove one."));
        }
        return chosen;
    }

    private static Variable ToVariable(VariableName name, string value)
    {
        var hocon = new StringBuilder();
        if (name.Setting == SettingNames.Members)
        {
            MemberList.Set(hocon, MemberList.Parse(value, name.Name));
        }
        // An IPv6 address also begins with a bracket.
        else if (value.StartsWith('[') && !(value.Contains("]:", StringComparison.Ordinal) && !value.EndsWith(']')))
        {
            HoconOutline.Read(name.Name, $"{name.Setting} = {value}");
            hocon.Append(name.Setting).Append(" = ").AppendLine(value);
        }
        else if (name.Default?.Values.Any(part => part is HoconArray) == true)
        {
            return ToList(name, SettingReader.Split(value));
        }
        else
        {
            NodeConfiguration.Set(hocon, name.Setting, value);
        }
        return new Variable(name, hocon.ToString());
    }

    private static Variable ToList(VariableName name, IEnumerable<string> items) =>
        new(name, $"{name.Setting} = [{string.Join(", ", items.Select(NodeConfiguration.Quoted))}]\n");

    // Clients, Kubernetes and scripts have variables that begin with PAXOS_ too, so only a name close to a setting is a mistake.
    private static string? SettingNear(string name, Lazy<HoconObject> defaults)
    {
        if (Guesses.TryGetValue(name, out var meant))
            return meant;
        var prefix = name.Split('_', ':', '-')[0];
        if (prefix == name || Spelling.Nearest(prefix, ["paxos"]) is null)
            return null;
        var settings = Paths(defaults.Value.GetKey("paxos").GetObject()).Append("members");
        return SettingNames.Nearest(name[prefix.Length..], settings) is { } nearest ? $"paxos.{nearest}" : null;
    }

    private static IEnumerable<string> Paths(HoconObject section) => section.Items.SelectMany(item =>
        item.Value.GetObject() is { } inner ? Paths(inner).Select(path => $"{item.Key}.{path}") : [item.Key]);
}
