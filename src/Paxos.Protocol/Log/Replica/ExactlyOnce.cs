// A hash function does no I/O.
#pragma warning disable RS0030

using System.Globalization;
using System.IO.Hashing;

namespace Paxos.Protocol.Log;

/// <summary>Runs the commands that <see cref="ExactlyOnce"/> lets through.</summary>
internal interface ICommandRunner
{
    bool IsOverQuota(Value command);

    Result Run(Value command, ulong session, ulong sequence, ulong wallMs, Effects effects);

    /// <inheritdoc cref="IStateMachine.AsksForRetry"/>
    bool AsksForRetry(Value result);

    /// <inheritdoc cref="IStateMachine.AttemptIn"/>
    AttemptKind AttemptIn(Value command);

    /// <inheritdoc cref="IStateMachine.HasSucceeded"/>
    bool HasSucceeded(Value result);
}

/// <summary>The place of a command in the log.</summary>
/// <param name="IsLate">True if a deposed leader has proposed the batch, and a later leader's batch precedes it.</param>
/// <param name="ResultBytes">The memory for the results of sessions and apps.</param>
internal readonly record struct CommandPlace(ulong Slot, ulong TimeMs, ulong WallMs, EntryRules Rules, bool IsLate, long ResultBytes);

/// <summary>Decides whether a command runs, or gets the result of an earlier copy. Retries can put it into the log several times.</summary>
/// <remarks>
/// The checks run in this order, and the first answer counts. Stored logs depend on the order.
/// <list type="number">
/// <item>The command is an attempt (<see cref="AttemptKind"/>), and an earlier copy has failed.</item>
/// <item>The command's session, or else its idempotency key, knows a copy.</item>
/// <item>A command with a key is in a late batch, so the log may have forgotten its result.</item>
/// <item>The client's own number for the write knows a copy, which may have come through another member.</item>
/// <item>The command's key may have been forgotten, or the log has refused a copy of the same call.</item>
/// <item>The command's generation is revoked, so its client has given up on it.</item>
/// <item>The state has reached its quota.</item>
/// <item>The command has a user's key, and the group has no room for another one.</item>
/// </list>
/// The last three checks report "not applied". So they must follow all checks that can find a copy which has run.
/// </remarks>
internal sealed class ExactlyOnce(Sessions sessions, IdempotencyKeys keys, AppWrites apps, Generations generations, ICommandRunner runner)
{
    // The writes of apps get this fraction of the memory for the results of sessions.
    private const int AppsDivisor = 4;

    public Result Apply(Command.Apply command, in CommandPlace at, Effects effects)
    {
        if (sessions.Answer(command, at.TimeMs) is { } known)
            return known;
        var result = AnswerOfApp(command) ?? KeepForApp(command, RefuseOrRun(command, at, effects), at);
        sessions.Keep(command, result, at.ResultBytes - apps.Bytes);
        return result;
    }

    public Result Apply(Command.Keyed command, in CommandPlace at, Effects effects)
    {
        var payload = XxHash128.HashToUInt128(command.Payload.Bytes.Span);
        var attempt = at.Rules.CommandsCanBeAttempts ? runner.AttemptIn(command.Payload) : AttemptKind.None;
        return attempt == AttemptKind.None
            ? AnswerOrRun(command, payload, attempt, at, effects)
            : ApplyAttempt(command, payload, attempt, at, effects);
    }

    // Invariant: if one copy of an attempt has failed, no later copy writes. It could otherwise, because a key can become absent again, a
    // quota can get room, and an idempotency key can end.
    private Result ApplyAttempt(Command.Keyed command, UInt128 payload, AttemptKind attempt, in CommandPlace at, Effects effects)
    {
        var ofAttempt = IdempotencyKeys.OfAttempt(command.Key, payload);
        if (keys.Answer(ofAttempt, payload) is { } verdict)
        {
            keys.Renew(ofAttempt, at.TimeMs, at.Slot);
            return verdict;
        }
        // Checks need no room for a key.
        if (attempt == AttemptKind.Checks)
            command = command with { IsTransient = true };
        var result = AnswerOrRun(command, payload, attempt, at, effects);
        // Only a success leaves a key behind, so the caller needs no result to know the outcome.
        if (result.Kind == ResultKind.ResultDropped)
            result = new Result(ResultKind.KeyConflict, default);
        var isVerdict = result.Kind is not (ResultKind.TooLate or ResultKind.Forgotten or ResultKind.Superseded or ResultKind.Revoked);
        if (attempt == AttemptKind.Writes && isVerdict && !HasSucceeded(result))
            keys.Keep(new KeptResult(ofAttempt, payload, at.TimeMs, result, at.Slot) { IsTransient = true });
        return result;
    }

    private bool HasSucceeded(Result result) => result.Kind == ResultKind.Done && runner.HasSucceeded(result.Value);

    private Result AnswerOrRun(Command.Keyed command, UInt128 payload, AttemptKind attempt, in CommandPlace at, Effects effects)
    {
        if (keys.Answer(command.Key, payload) is { } known)
        {
            // Another copy of this retry may follow, and must find the key too.
            if (known.Kind != ResultKind.KeyConflict && at.Rules.RetriesRenewKeys)
                keys.Renew(command.Key, at.TimeMs, at.Slot);
            return AnswerKnown(command, known, at);
        }
        if (keys.Recall(command.Key, payload, at.TimeMs, at.Slot) is { } recalled)
            return AnswerKnown(command, recalled, at);
        // The client may have retried through a later leader, and the log may have forgotten that result. In a batch that is not late, an
        // unknown key is new or has expired, because no log time has passed since the leader proposed it.
        if (at.IsLate && at.Rules.LateKeysAreRefused)
            return new Result(ResultKind.TooLate, default);
        if ((AnswerOfApp(command) ?? Refuse(command, payload, at)) is { } answer)
            return answer;

        var first = runner.Run(command.Payload, session: 0, sequence: 0, at.WallMs, effects);
        if (at.Rules.RefusalsLeaveKeysFree && first.Kind == ResultKind.Done && runner.AsksForRetry(first.Value))
            return KeepRefusal(command, payload, new Result(ResultKind.Busy, default), at);
        if (attempt == AttemptKind.Checks || (attempt == AttemptKind.Writes && !HasSucceeded(first)))
            return KeepForApp(command, first, at);
        var isTransient = command.IsTransient && at.Rules.KeysOutliveResults;
        keys.Keep(new KeptResult(command.Key, payload, at.TimeMs, first, at.Slot) { IsTransient = isTransient });
        return KeepForApp(command, first, at);
    }

    private Result AnswerKnown(Command.Keyed command, Result known, in CommandPlace at)
    {
        // The key may be forgotten before the app's next copy arrives.
        if (AnswerOfApp(command) is not { } ofApp)
            return KeepForApp(command, known, at);
        return known.Kind == ResultKind.ResultDropped ? ofApp : known;
    }

    private Result RefuseOrRun(Command.Apply command, in CommandPlace at, Effects effects)
    {
        if (generations.Refuse(command.Generation) is { } revoked)
            return revoked;
        return runner.IsOverQuota(command.Payload)
            ? new Result(ResultKind.OverQuota, default)
            : runner.Run(command.Payload, command.Session, command.Sequence, at.WallMs, effects);
    }

    private Result? AnswerOfApp(Command command) => command.Origin is { } write ? apps.Answer(write) : null;

    private Result KeepForApp(Command command, Result result, in CommandPlace at)
    {
        if (command.Origin is { } write)
            apps.Keep(write, result, at.TimeMs, at.ResultBytes / AppsDivisor);
        return result;
    }

    // Returns null if a command with an unknown key is to be applied.
    private Result? Refuse(Command.Keyed command, UInt128 payload, in CommandPlace at)
    {
        if (!at.Rules.ResultsHaveByteLimits)
            return null;
        if (keys.MayHaveForgotten(command, at.TimeMs))
            return new Result(ResultKind.Forgotten, default);
        if (keys.HasRefusals && keys.Answer(IdempotencyKeys.OfCall(command), payload) is { } earlier)
            return earlier;
        if (generations.Refuse(command.Generation) is { } revoked)
            return revoked;
        if (runner.IsOverQuota(command.Payload))
            return KeepRefusal(command, payload, new Result(ResultKind.OverQuota, default), at);
        if (!at.Rules.KeysOutliveResults || command.IsTransient || keys.UserKeys < keys.Capacity)
            return null;
        var capacity = Value.FromUtf8(keys.Capacity.ToString(CultureInfo.InvariantCulture));
        return KeepRefusal(command, payload, new Result(ResultKind.KeysFull, capacity), at);
    }

    // A refusal holds for all copies of this call, but the caller may use the key again when there is room.
    private Result KeepRefusal(Command.Keyed command, UInt128 payload, Result refusal, in CommandPlace at)
    {
        keys.Keep(new KeptResult(IdempotencyKeys.OfCall(command), payload, at.TimeMs, refusal, at.Slot));
        return refusal;
    }
}
