namespace Paxos.Protocol.Log;

/// <summary>
/// Says how an entry or a snapshot under these <see cref="LogRules"/> behaves. No answer may ever change, because logs, snapshots and
/// backups hold entries of every number.
/// </summary>
/// <remarks>Rules 3, 8, 9 and 12 have no question, because replicas apply entries as under the rules before them.</remarks>
internal readonly record struct EntryRules(ulong Number)
{
    /// <summary>The highest number under which the log does not name its settings.</summary>
    public const ulong LastWithoutSettings = 9;

    /// <summary>A command that a deposed leader left behind is not applied if its idempotency key is unknown.</summary>
    public bool LateKeysAreRefused => Number >= 1;

    /// <summary>The digest does not cover the text of an exception, which differs between .NET versions.</summary>
    public bool DigestOmitsErrorTexts => Number >= 1;

    /// <summary>A retry renews its idempotency key for another <see cref="LogSettings.IdempotencyKeep"/>.</summary>
    public bool RetriesRenewKeys => Number >= 1;

    /// <summary>A session has the timeout that its client asks for, and the state machine is told when it opens.</summary>
    public bool SessionsHaveTimeouts => Number >= 2;

    /// <summary><see cref="Command.Skip"/> has an effect.</summary>
    public bool NumbersCanBeSkipped => Number >= 4;

    /// <summary>Idempotency keys and the results of sessions have limits in bytes. A copy whose key may be forgotten is refused.</summary>
    public bool ResultsHaveByteLimits => Number >= 5;

    /// <summary>A batch says how large the state may become (<see cref="BatchLimits"/>).</summary>
    public bool StateHasQuota => Number >= 5;

    /// <summary><see cref="Command.Succeed"/> has an effect.</summary>
    public bool ClustersHaveSuccessors => Number >= 5;

    /// <summary><see cref="Command.Report"/> has an effect.</summary>
    public bool GroupsHaveRoster => Number >= 5;

    /// <summary>The result of a failed command names the type of the exception.</summary>
    public bool FailuresHaveTypes => Number >= 6;

    /// <summary><see cref="Command.Revoke"/> has an effect.</summary>
    public bool CommandsCanBeRevoked => Number >= 7;

    /// <summary>A refusal that asks for a retry (<see cref="ResultKind.Busy"/>) does not use up the command's idempotency key.</summary>
    public bool RefusalsLeaveKeysFree => Number >= 7;

    /// <summary>The digest covers the bytes of each entry, and not only the results and notifications of its commands.</summary>
    public bool DigestCoversEntries => Number >= 7;

    /// <summary>Replicas apply <see cref="Command.UseSettings"/>, and snapshots record the current settings.</summary>
    public bool SettingsAreReplicated => Number > LastWithoutSettings;

    /// <summary>Replicas apply <see cref="Command.UseVersion"/>, and snapshots record the current version.</summary>
    public bool MachinesHaveVersions => Number >= 10;

    /// <summary>A replica stops before a command that it cannot decode, instead of recording a failure.</summary>
    public bool UndecodableCommandsStop => Number >= 10;

    /// <summary>Replicas apply one copy of a command with an <see cref="Origin"/>, and snapshots record the results.</summary>
    public bool AppsNumberWrites => Number >= 11;

    /// <summary>A put can keep the deadline and the session of its register. Releases without these rules cannot decode it.</summary>
    public bool PutsKeepLifetimes => Number >= 13;

    /// <summary>One command can renew several sessions. Releases without these rules cannot decode it.</summary>
    public bool SessionsRenewTogether => Number >= 13;

    /// <summary>An app's machine gets its earlier state back if one of its calls throws. The digest omits its notifications.</summary>
    public bool FailuresAreUndone => Number >= 13;

    /// <summary>
    /// A user's idempotency key outlives its result as a hash (<see cref="KeyHashes"/>), and new keys are refused at the capacity.
    /// </summary>
    public bool KeysOutliveResults => Number >= 13;

    /// <summary>A snapshot may carry the <see cref="WatchHistory"/>. Releases without these rules could not read it.</summary>
    public bool SnapshotsCarryHistory => Number >= 13;

    /// <summary>The declarations of an app's machine say whether a call that throws is undone. Its code does not matter.</summary>
    public bool UndoIsDeclared => Number >= 14;

    /// <summary>The JSON of an app's results and notifications lists unordered collections sorted, and local times in UTC.</summary>
    public bool ResultsAreSorted => Number >= 14;

    /// <summary>An app's machine refuses a snapshot that lacks a constructor's parameter, instead of passing zero for it.</summary>
    public bool SnapshotsNeedParameters => Number >= 14;

    /// <summary>A command can be an attempt (<see cref="AttemptKind"/>). Releases without these rules cannot decode it.</summary>
    public bool CommandsCanBeAttempts => Number >= 14;

    /// <summary>An admin can end the claim of a lease's holder. Releases without these rules cannot decode that command.</summary>
    public bool ClaimsCanBeEnded => Number >= 14;

    /// <summary>An app's result can be a union with a DateTime, and does not depend on the app's switches of System.Text.Json.</summary>
    public bool DeclaredResultsAreEncoded => Number >= 15;
}
