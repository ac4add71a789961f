namespace Paxos.Verification.Simulation;

/// <summary>Rare events of runs with <see cref="SimulationOptions.OldData"/>.</summary>
internal static class OldDataMarks
{
    public const string EntryChosenLate = "an old entry that no quorum held was chosen";
    public const string EntryReplaced = "an old entry that no quorum held was replaced";
    public const string Unlearned = "an old decision was chosen, and nobody had learned it";
    public const string ImportedAccepted = "an accepted value was imported from the old format";
    public const string ImportedChosen = "a chosen value was imported from the old format";
    public const string ImportRepeated = "a restarted node repeated its import";
    public const string PageWithheld = "a node withheld a page until its import had ended";
    public const string OpenedBeforeImport = "a node opened an epoch with a store before its import had ended";
    public const string MovedWithoutStore = "a voter moved to an epoch without a store";

    public static readonly string[] All =
    [
        EntryChosenLate, EntryReplaced, Unlearned, ImportedAccepted, ImportedChosen, ImportRepeated, PageWithheld, OpenedBeforeImport,
        MovedWithoutStore,
    ];
}
