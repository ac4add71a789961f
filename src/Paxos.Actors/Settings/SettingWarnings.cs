using System.Globalization;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Event;
using Paxos.Remoting;

namespace Paxos.Actors.Settings;

/// <summary>Finds settings that are valid HOCON but probably mistakes: unknown names, and durations without a unit.</summary>
internal sealed class SettingWarnings
{
    private const string Lease = "akka.coordination.lease.paxos";
    private const string ZooKeeper = "paxos.zookeeper";

    // Only the names and the kinds of these values matter.
    private const string LeaseDefaults = "lease-class = x, heartbeat-interval = 1s, heartbeat-timeout = 1s, lease-operation-timeout = 1s";

    private static readonly ConditionalWeakTable<ActorSystem, HashSet<string>> Logged = [];

    private readonly List<string> found = [];

    private SettingWarnings()
    {
    }

    /// <summary>Returns the warnings for a node, a client and the lease. <see cref="OfZooKeeper"/> has the rest.</summary>
    public static IReadOnlyList<string> Of(Config config, Config defaults)
    {
        var warnings = new SettingWarnings();
        var known = defaults.GetConfig("paxos").Root.GetObject();
        foreach (var (name, value) in config.Root?.GetObject()?.Items ?? [])
        {
            if (name == "paxos")
                warnings.CheckSection(name, value.GetObject(), known, isPlugin: false);
            else if (name.StartsWith("paxos.", StringComparison.Ordinal))
                warnings.found.Add($"The setting \"{name}\" is ignored, because a name in quotes is not a path. Remove the quotes.");
            else if (IsMeantForPaxos(name, value, known))
                warnings.found.Add($"The section '{name}' is ignored. Did you mean 'paxos'?");
        }
        if (SectionAt(config, Lease) is { } lease)
            warnings.CheckSection(Lease, lease, ConfigurationFactory.ParseString(LeaseDefaults).Root.GetObject(), isPlugin: true);
        return warnings.found;
    }

    public static IReadOnlyList<string> OfZooKeeper(Config config, Config defaults)
    {
        var warnings = new SettingWarnings();
        warnings.CheckSection(ZooKeeper, SectionAt(config, ZooKeeper), defaults.GetConfig(ZooKeeper).Root.GetObject(), isPlugin: false);
        return warnings.found;
    }

    /// <summary>Logs each warning once for an actor system, which may be both a node and a client.</summary>
    public static void Log(ActorSystem system, IEnumerable<string> warnings)
    {
        var logged = Logged.GetOrCreateValue(system);
        lock (logged)
        {
            foreach (var warning in warnings.Where(logged.Add))
                Logging.GetLogger(system, typeof(SettingWarnings)).Warning("{0}", warning);
        }
    }

    private static HoconObject? SectionAt(Config config, string path) =>
        path.Split('.').Aggregate(config.Root?.GetObject(), (section, name) => section?.GetKey(name)?.GetObject());

    // An app may have a section of its own with a similar name, so the content must be similar too.
    private static bool IsMeantForPaxos(string name, HoconValue value, HoconObject known) =>
        Spelling.Nearest(name, ["paxos"]) is not null
        && value.GetObject() is { } section
        && section.Items.Keys.Any(key => SettingNames.Same(key, SettingNames.In("paxos", known)) is not null);

    private static bool HasPlugin(HoconValue value) =>
        value.GetObject() is { } section && (SettingNames.IsPlugin(section) || section.Items.Values.Any(HasPlugin));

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
                CheckDuration(setting, value, isPlugin);
        }
    }

    private void CheckUnknown(string path, string name, HoconValue value, HoconObject known, bool isPlugin)
    {
        var hint = name.Contains('.') ? " A name in quotes is not a path. Remove the quotes." : SettingNames.Hint(name, SettingNames.In(path, known));
        // A plugin has more settings than the defaults name.
        if (isPlugin ? hint.Length > 0 : !HasPlugin(value))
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

    private void AddUnknown(string setting, string hint) => found.Add($"There is no setting '{setting}', so it is ignored.{hint}");

    private static bool IsDuration(string name, string byDefault) =>
        name.EndsWith("-timeout", StringComparison.Ordinal) || (SettingText.BareNumber(byDefault) is null && SettingText.Duration(byDefault) is not null);

    private void CheckDuration(string setting, HoconValue value, bool isReadByAkka)
    {
        var text = SettingText.Unquoted(value.GetString());
        // The error of Akka.NET does not name the setting.
        if (isReadByAkka && text.StartsWith('-'))
            found.Add($"The setting {setting} is {text}, but Akka.NET refuses a negative duration.");
        if (SettingText.Duration(text) is not { Ticks: > 0 } duration)
            return;
        var ms = duration.TotalMilliseconds.ToString("0.####", CultureInfo.InvariantCulture);
        if (isReadByAkka && !IsUnderstoodByAkka(value))
            found.Add($"The setting {setting} is '{text}'. Akka.NET reads this setting, and does not understand that form. Write {ms}ms.");
        else if (SettingText.BareNumber(text) is not null)
            found.Add($"The setting {setting} is {text} without a unit, which means {ms} milliseconds. Write {ms}ms, or {ms}s if you mean seconds.");
        else if (duration.TotalMilliseconds < 1 && !setting.EndsWith(".max-delay", StringComparison.Ordinal))
            found.Add($"The setting {setting} is {text}, but timers count whole milliseconds. Write 1ms or more.");
        else if (duration.Days > 0 && setting is not ("paxos.log.idempotency-keep" or "paxos.log.session-timeout"))
            found.Add($"The setting {setting} is {duration.TotalDays:0} d. If you mean less, note that .NET reads a bare number in a TimeSpan option as days. Write 00:00:10 for 10 s.");
    }

    private static bool IsUnderstoodByAkka(HoconValue value)
    {
        try
        {
            value.GetTimeSpan();
            return true;
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            return false;
        }
    }
}
