namespace Paxos.Protocol.Log;

/// <summary>
/// Numbers the changes to how replicas apply the log. Nodes of two versions apply the same entries during a rolling upgrade, so a change
/// takes effect at an entry (<see cref="Command.UseRules"/>). The leader writes it when every member supports the change.
/// </summary>
/// <remarks>
/// To add a change, add a constant with the next number, raise <see cref="Newest"/>, and check <see cref="Replica.Rules"/> where the
/// replica behaves differently. Keep the old behavior, because logs hold older entries. An older version can neither apply the later
/// entries nor restore their snapshots.
/// </remarks>
internal static class LogRules
{
    /// <summary>The highest number that this version supports.</summary>
    public const ulong Newest = 12;

    /// <summary>A command that a deposed leader left behind is not applied if its idempotency key is unknown.</summary>
    internal const ulong LateKeysAreRefused = 1;

    /// <summary>The digest does not cover the text of an exception, which differs between .NET versions.</summary>
    internal const ulong DigestWithoutErrorTexts = 1;

    /// <summary>A retry renews its idempotency key for another <see cref="LogSettings.IdempotencyKeep"/>.</summary>
    internal const ulong RetriesRenewKeys = 1;

    /// <summary>A session has the timeout that its client asks for, and the state machine is told when it opens.</summary>
    public const ulong SessionsHaveTimeouts = 2;

    /// <summary>
    /// Every member passes on the commands of sessions that apps outside the cluster keep. So such a session cannot end because its app
    /// meets an older member. Replicas apply entries as before.
    /// </summary>
    public const ulong AppsElsewhereHaveSessions = 3;

    /// <summary>The state machine of the leases knows <see cref="Leases.LeaseCommand.Restricted"/>.</summary>
    public const ulong LeasesHavePermissions = 4;

    /// <summary><see cref="Command.Skip"/> has an effect.</summary>
    public const ulong NumbersCanBeSkipped = 4;

    /// <summary>Idempotency keys and the results of sessions have limits in bytes, and a copy whose key may be forgotten is refused.</summary>
    public const ulong ResultsHaveByteLimits = 5;

    /// <summary>A batch says how large the state may become (<see cref="BatchLimits"/>).</summary>
    public const ulong StateHasQuota = 5;

    /// <summary><see cref="Command.Succeed"/> has an effect.</summary>
    public const ulong ClustersHaveSuccessors = 5;

    /// <summary><see cref="Command.Report"/> has an effect.</summary>
    public const ulong GroupsHaveRoster = 5;

    /// <summary>ZooKeeper's tree takes a request of more than 1 MiB in several commands.</summary>
    public const ulong ZooKeeperTakesParts = 5;

    /// <summary>The state machine of the registers knows conditions with a <see cref="Registers.VersionSet"/>.</summary>
    public const ulong ConditionsHaveVersionSets = 5;

    /// <summary>The state machine of the registers knows transactions, prefix deletes, sessions and fencing tokens.</summary>
    public const ulong RegistersHaveTransactions = 6;

    /// <summary>The result of a failed command names the type of the exception.</summary>
    public const ulong FailuresHaveTypes = 6;

    /// <summary>Every member knows the messages that list the names of decisions. Replicas apply entries as before.</summary>
    public const ulong VotersListNames = 6;

    /// <summary>Every member keeps the <see cref="HealingState"/> of a configuration.</summary>
    public const ulong ClustersHeal = Configuration.LowestHealingRules;

    /// <summary><see cref="Command.Revoke"/> has an effect.</summary>
    public const ulong CommandsCanBeRevoked = 7;

    /// <summary>A refusal that asks for a retry (<see cref="ResultKind.Busy"/>) does not use up the command's idempotency key.</summary>
    public const ulong RefusalsLeaveKeysFree = 7;

    /// <summary>The digest covers the bytes of each entry, and not only the results and notifications of its commands.</summary>
    public const ulong DigestCoversEntries = 7;

    /// <summary>A leader proposes ticks while a user's deadline is pending. Replicas apply entries as before.</summary>
    public const ulong LeadersTick = 7;

    /// <summary>Every member knows <see cref="Configuration.HasStore"/>. Replicas apply entries as before.</summary>
    public const ulong DecisionsHaveStore = Configuration.LowestStoreRules;

    /// <summary>Every member decodes transactions with more than 128 items in a list.</summary>
    public const ulong TransactionsMayBeLong = 9;

    /// <summary>Replicas apply <see cref="Command.UseSettings"/>, and snapshots record the current settings.</summary>
    public const ulong SettingsAreReplicated = 10;

    /// <summary>Replicas apply <see cref="Command.UseVersion"/>, and snapshots record the current version.</summary>
    public const ulong MachinesHaveVersions = 10;

    /// <summary>A replica stops before a command that it cannot decode, instead of recording a failure.</summary>
    public const ulong UndecodableCommandsStop = 10;

    /// <summary>Replicas apply one copy of a command with an <see cref="Origin"/>, and snapshots record the results.</summary>
    public const ulong AppsNumberWrites = 11;

    /// <summary>Every member stores retired ranges of decisions. Replicas apply entries as before.</summary>
    public const ulong DecisionsCanBeRetired = 11;

    /// <summary>Every member copies ranges in parts, and its store may have format 3. Replicas apply entries as before.</summary>
    public const ulong StoresHoldManyRanges = 12;
}
