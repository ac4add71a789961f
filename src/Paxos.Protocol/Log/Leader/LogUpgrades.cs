using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Log;

/// <summary>
/// Decides when a leader changes how the log is applied: its rules, its settings, and the version of its state machine. Each takes effect
/// at an entry, so all replicas change at the same point, also in a replay.
/// </summary>
/// <param name="applied">The state of the log when this leader began. All later entries are its own.</param>
internal sealed class LogUpgrades(GroupView group, LogOptions options, Applied applied)
{
    // These three include what this leader has proposed.
    private ulong rules = applied.Rules;
    private int version = applied.Version;
    private bool hasOwnSettings = applied.Rules >= LogRules.Oldest && options.Settings == applied.Settings;

    public bool IsDue => AreRulesDue || AreSettingsDue || IsVersionDue;

    private Connectivity View => group.Connectivity;

    private ulong SupportedRules => View.RulesOf(group.Self, group.Configuration.Everyone.AsSpan());

    private int SupportedVersion => View.VersionOf(options.Group, group.Self, group.Configuration.Everyone.AsSpan());

    private bool AreRulesDue => View.Rules > rules && SupportedRules > rules;

    // The node of a restore keeps to older rules, because it does not know the operator's settings.
    private bool AreSettingsDue => !hasOwnSettings && Math.Min(rules, View.Rules) >= LogRules.Oldest;

    private bool IsVersionDue =>
        rules >= LogRules.Oldest && View.Versions.Count > 0 && View.OwnVersionOf(options.Group) > version
        && SupportedVersion > version && !IsAnyReplicaWithheld;

    // The remedy for such a replica may be the earlier release, which lacks the version. The leader has passed its own check.
    private bool IsAnyReplicaWithheld => group.Configuration.Everyone.Any(node => View.Withholds(node, options.Group));

    /// <summary>Returns true if the node can apply the log, as far as its heartbeats tell.</summary>
    public bool AreSupportedBy(NodeId node) =>
        View.RulesOf(group.Self, [node]) >= rules && View.VersionOf(options.Group, group.Self, [node]) >= version;

    /// <summary>
    /// Returns the commands that are due, and counts them as proposed. They must share a batch, so that the rules are never chosen without
    /// settings.
    /// </summary>
    public List<Command> Take()
    {
        var commands = AreRulesDue ? Use(SupportedRules) : [];
        if (AreSettingsDue)
            commands.Add(UseOwnSettings());
        if (IsVersionDue)
            commands.Add(new Command.UseVersion(version = SupportedVersion));
        return commands;
    }

    /// <summary>Returns the commands that bring at least these rules into force, and counts them as proposed.</summary>
    public List<Command> Use(ulong atLeast)
    {
        var beginsSettings = rules < LogRules.Oldest && atLeast >= LogRules.Oldest;
        rules = Math.Max(rules, atLeast);
        return beginsSettings ? [new Command.UseRules(rules), UseOwnSettings()] : [new Command.UseRules(rules)];
    }

    private Command.UseSettings UseOwnSettings()
    {
        hasOwnSettings = true;
        return new Command.UseSettings(options.Settings);
    }

    public void Write(CanonicalWriter writer)
    {
        writer.Number(rules);
        writer.Number((ulong)version);
        writer.Flag(hasOwnSettings);
    }

    public void Read(ref CanonicalReader reader) =>
        (rules, version, hasOwnSettings) = (reader.Number(), (int)reader.Number(), reader.Flag());
}
