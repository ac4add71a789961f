using Akka.Actor;
using Akka.Configuration.Hocon;
using Paxos.Actors.Settings;

namespace Paxos.Actors.Storage;

/// <summary>Chooses a node's journal plugin, also if paxos.journal-plugin names none.</summary>
/// <remarks>
/// Invariant: without that setting, a node looks for its records where it has written them. The choice among the three plugins of the data
/// directory cannot break this, because they share journal.db, and that file says where the logs are (<see cref="SegmentSetup"/>).
/// </remarks>
/// <param name="Plugin">The section of the plugin for all records that are not in segments.</param>
/// <param name="WantsSegments">True if a node without records puts its logs into segments.</param>
internal readonly record struct JournalChoice(string Plugin, bool WantsSegments)
{
    /// <summary>The section of Akka.Persistence.Sql.</summary>
    public const string SqlSection = "paxos.journal";

    public static JournalChoice Of(ActorSystem system, PaxosSettings settings) => settings.JournalPlugin switch
    {
        "" when IsSqlConfigured(system) => new(SqlSection, WantsSegments: false),
        "" or SegmentJournal.Section => new(SqliteJournal.Section, WantsSegments: true),
        var named => new(named, WantsSegments: false),
    };

    // These settings may say where the records are, so they must apply.
    private static bool IsSqlConfigured(ActorSystem system) => system.Settings.Config.GetConfig(SqlSection) is var section
        && (AppDataOptions.AreNamedFor(system, section) || Differs(section.Root, PaxosSettings.Defaults().GetValue(SqlSection)));

    // An app may repeat the defaults, for example with DefaultConfig, so the values must be compared.
    private static bool Differs(HoconValue given, HoconValue? byDefault) => given.GetObject() is { } section
        ? section.Items.Any(item => Differs(item.Value, byDefault?.GetObject()?.GetKey(item.Key)))
        : byDefault is null || given.GetString() != byDefault.GetString();
}
