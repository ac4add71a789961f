using Akka.Configuration;
using Akka.Configuration.Hocon;
using Paxos.Actors.Exceptions;
using Paxos.Remoting;

namespace Paxos.Actors.Settings;

/// <summary>
/// Refuses settings that are valid HOCON, but would be ignored or misread. It also sees those that no <see cref="SettingReader"/> asks for.
/// </summary>
internal sealed class SettingCheck
{
    private const string Lease = "akka.coordination.lease.paxos";
    private const string ZooKeeper = "paxos.zookeeper";
    private const string NoPath = " A name in quotes is not a path. Remove the quotes.";

    // Only the names and the kinds of these values matter.
    private static readonly HoconObject LeaseDefaults = ConfigurationFactory
        .ParseString("lease-class = x, heartbeat-interval = 1s, heartbeat-timeout = 1s, lease-operation-timeout = 1s").Root.GetObject();

    private readonly List<string> mistakes = [];
    private readonly List<string> warnings = [];

    private SettingCheck()
    {
    }

    /// <summary>Checks the settings of a node, a client and the lease. Returns warnings for those that may be right.</summary>
    /// <param name="zooKeeper">The defaults of the ZooKeeper server. Null: its section is not checked.</param>
    /// <exception cref="PaxosConfigurationException">The message has a line for each mistake.</exception>
    public static IReadOnlyList<string> Run(Config config, Config? zooKeeper = null)
    {
        RefuseMisreadSubstitution(config);
        var check = new SettingCheck();
        var known = SectionAt(PaxosSettings.Defaults(), "paxos")!;
        check.CheckRoot(config, known);
        check.CheckSection("paxos", SectionAt(config, "paxos"), known, isPlugin: false);
        check.CheckSection(Lease, SectionAt(config, Lease), LeaseDefaults, isPlugin: false);
        if (zooKeeper is not null)
            check.CheckSection(ZooKeeper, SectionAt(config, ZooKeeper), SectionAt(zooKeeper, ZooKeeper)!, isPlugin: false);
        return check.mistakes.Count == 0 ? check.warnings : throw new PaxosConfigurationException(string.Join('\n', check.mistakes));
    }

    /// <summary>Such a value contains the whole configuration, so a merge or a search of its section would never end.</summary>
    /// <exception cref="PaxosConfigurationException">A setting has <c>${?NAME}</c>.</exception>
    public static void RefuseMisreadSubstitution(Config? config)
    {
        if (config?.Root is { } root && MisreadSubstitutionIn(root) is { } misread)
        {
            throw new PaxosConfigurationException(
                $"The setting {misread[1..]} has a substitution such as ${{?NAME}}, which Akka.NET's parser misreads, together with the "
                + "settings after it. Read the variable in code, and pass its value as an option or as HOCON.");
        }
    }

    // Akka's parser takes ${?NAME} for a substitution of the empty path. The result begins with a dot.
    private static string? MisreadSubstitutionIn(HoconValue value)
    {
        foreach (var part in value.Values)
        {
            if (part is HoconSubstitution { Path: "" })
                return "";
            if (part is not HoconObject section)
                continue;
            foreach (var (name, inner) in section.Items)
            {
                if (MisreadSubstitutionIn(inner) is { } rest)
                    return $".{name}{rest}";
            }
        }
        return null;
    }

    private static HoconObject? SectionAt(Config config, string path) =>
        path.Split('.').Aggregate(config.Root?.GetObject(), (section, name) => section?.GetKey(name)?.GetObject());

    private static bool HasPlugin(HoconValue value) =>
        value.GetObject() is { } section && (SettingNames.IsPlugin(section) || section.Items.Values.Any(HasPlugin));

    // An app may have a section of its own with a similar name, such as taxes, so most of the content must be ours too.
    private static bool IsMeantForPaxos(string name, HoconValue value, HoconObject known)
    {
        if (Spelling.Nearest(name, ["paxos"]) is null || value.GetObject()?.Items.Keys is not { } keys)
            return false;
        var ours = keys.Count(key => SettingNames.Same(key, SettingNames.In("paxos", known)) is not null);
        return name.Equals("paxos", StringComparison.OrdinalIgnoreCase) ? ours > 0 : ours * 2 > keys.Count;
    }

    private void CheckRoot(Config config, HoconObject known)
    {
        foreach (var (name, value) in config.Root?.GetObject()?.Items ?? [])
        {
            if (name.StartsWith("paxos.", StringComparison.Ordinal))
                mistakes.Add($"There is no setting \"{name}\".{NoPath}");
            else if (name != "paxos" && IsMeantForPaxos(name, value, known))
                mistakes.Add($"There is no section '{name}'. Did you mean 'paxos'?");
        }
        if (SectionAt(config, "akka")?.GetKey("paxos") is { } inside && IsMeantForPaxos("paxos", inside, known))
            mistakes.Add("There is no section 'akka.paxos'. Move the section 'paxos' out of 'akka'.");
    }

    private void CheckSection(string path, HoconObject? given, HoconObject known, bool isPlugin)
    {
        foreach (var (name, value) in given?.Items ?? [])
        {
            var setting = $"{path}.{name}";
            if (setting == SettingNames.Members)
                CheckMembers(value);
            else if (setting is SettingNames.Protocols or ZooKeeper)
                continue;
            else if (known.GetKey(name) is not { } byDefault)
                CheckUnknown(path, name, value, known, isPlugin);
            else if (byDefault.GetObject() is { } section)
                CheckSection(setting, value.GetObject(), section, isPlugin || SettingNames.IsPlugin(section));
            else if (value.GetString() is { } text && byDefault.GetString() is { } usual && text != usual && IsDuration(name, usual))
                CheckDuration(setting, value, isReadByAkka: isPlugin || path == Lease);
        }
    }

    private void CheckUnknown(string path, string name, HoconValue value, HoconObject known, bool isPlugin)
    {
        var hint = name.Contains('.') ? NoPath : SettingNames.Hint(name, SettingNames.In(path, known));
        // A plugin has more settings than the defaults name.
        if (isPlugin && hint.Length > 0)
            warnings.Add($"The plugin may not know the setting '{path}.{name}'.{hint}");
        else if (!isPlugin && !HasPlugin(value))
            AddUnknown($"{path}.{name}", hint);
    }

    private void CheckMembers(HoconValue members)
    {
        foreach (var (id, member) in members.GetObject()?.Items ?? [])
        {
            foreach (var name in member.GetObject()?.Items.Keys.Except(SettingNames.OfMember) ?? [])
                AddUnknown($"{SettingNames.Members}.{id}.{name}", SettingNames.Hint(name, SettingNames.OfMember));
        }
    }

    private void AddUnknown(string setting, string hint) =>
        mistakes.Add($"There is no setting '{setting}'.{(hint is "" ? " Remove it, or look up its name in reference.conf." : hint)}");

    private static bool IsDuration(string name, string byDefault) => name.EndsWith("-timeout", StringComparison.Ordinal)
        || (SettingText.BareNumber(byDefault) is null && SettingText.Duration(byDefault) is not null);

    private void CheckDuration(string setting, HoconValue value, bool isReadByAkka)
    {
        var text = SettingText.Unquoted(value.GetString());
        if ((isReadByAkka ? DurationMistake.ForAkka(setting, value) : DurationMistake.WithoutUnit(setting, text)) is { } mistake)
            mistakes.Add(mistake);
        else if (SettingText.Duration(text) is not { Ticks: > 0 } duration)
            return;
        else if (duration.TotalMilliseconds < 1 && !setting.EndsWith(".max-delay", StringComparison.Ordinal))
            warnings.Add($"The setting {setting} is {text}, but timers count whole milliseconds. Write 1ms or more.");
        // An app may have bound its options itself, and then only the result arrives here.
        else if (duration.Days > 0 && setting is not ("paxos.log.idempotency-keep" or "paxos.log.session-timeout"))
        {
            warnings.Add($"The setting {setting} is {duration.TotalDays:0} d. If you mean less, note that .NET reads a bare number in a "
                + "TimeSpan option as days. Write 00:00:10 for 10 s.");
        }
    }
}
