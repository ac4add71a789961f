namespace Paxos.Protocol.Log;

/// <summary>The result of a command with an idempotency key. <paramref name="Payload"/> is a hash.</summary>
/// <param name="Slot">The slot of the key's last use. 0 before <see cref="EntryRules.ResultsHaveByteLimits"/>.</param>
internal sealed record KeptResult(string Key, UInt128 Payload, ulong TimeMs, Result Result, ulong Slot = 0)
{
    /// <summary>See <see cref="Command.Keyed.IsTransient"/>.</summary>
    public bool IsTransient { get; init; }
}

/// <summary>The last use of the newest idempotency key that the log has forgotten.</summary>
internal readonly record struct ForgottenKey(ulong Slot, ulong TimeMs);

/// <summary>The results of commands with an idempotency key, for <see cref="LogSettings.IdempotencyKeep"/> of the log's time.</summary>
/// <remarks>
/// Invariant under <see cref="EntryRules.KeysOutliveResults"/>: until its time ends, a user's key is either here with its result, or in
/// <see cref="Hashes"/>. The capacity only stops new keys, so a limit that shrinks forgets none.
/// </remarks>
internal sealed class IdempotencyKeys(LogSettings settings)
{
    // Keys of the same minute share a deadline. Otherwise, an idle log would need an entry for each key.
    private const ulong SweepMs = 60_000;

    // The memory of a key's objects, without its text and its result.
    private const int OverheadBytes = 256;

    // The size that each key may have if the app has chosen their number.
    private const long CountedKeyBytes = 1024;

    private readonly Dictionary<string, LinkedListNode<KeptResult>> byKey = [];
    private readonly LinkedList<KeptResult> byAge = new();
    private int refusals;
    private int userResults;

    public EntryRules Rules { get; set; }

    public LogSettings Settings { private get; set; } = settings;

    public ForgottenKey Forgotten { get; set; }

    public long MaxBytes { get; set; }

    /// <summary>The memory of the keys that have their results.</summary>
    public long Bytes { get; private set; }

    public KeyHashes Hashes { get; } = new();

    /// <summary>The limit for <see cref="UserKeys"/>.</summary>
    public long Capacity { get; set; }

    /// <summary>The number of keys that are not transient, with or without their results.</summary>
    public long UserKeys => userResults + Hashes.Count;

    /// <summary>True if a result is a refusal that allows a retry. Such results are kept under <see cref="OfCall"/>.</summary>
    public bool HasRefusals => refusals > 0;

    private bool HasByteLimit => Rules.ResultsHaveByteLimits;

    private bool IsOverLimit => !HasByteLimit ? byAge.Count > Settings.IdempotencyMax
        : Settings.IdempotencyMax == LogSettings.Default.IdempotencyMax ? Bytes > MaxBytes
        : byAge.Count > Settings.IdempotencyMax || Bytes > Math.Max(MaxBytes, Settings.IdempotencyMax * CountedKeyBytes);

    public ulong DueMs => Math.Min(DueMsOf(byAge.First?.Value.TimeMs), DueMsOf(Hashes.OldestMs));

    /// <summary>Returns a key that only the copies of one call have.</summary>
    public static string OfCall(Command.Keyed command) => $"{command.Key}\0{new Incarnation(command.Nonce)}";

    /// <summary>Returns a key that only the copies of one attempt have, even if they belong to several calls.</summary>
    public static string OfAttempt(string key, UInt128 payload) => $"{key}\0\0{payload:x32}";

    public void Expire(ulong timeMs)
    {
        while (byAge.First is { Value: var oldest } && timeMs - oldest.TimeMs >= Settings.IdempotencyKeepMs)
            RemoveOldest();
        Hashes.Expire(timeMs, Settings.IdempotencyKeepMs);
    }

    /// <summary>Returns the answer to a command whose key was used before, or null.</summary>
    public Result? Answer(string key, UInt128 payload)
    {
        if (!byKey.TryGetValue(key, out var kept))
            return null;
        return kept.Value.Payload == payload ? kept.Value.Result : new Result(ResultKind.KeyConflict, default);
    }

    /// <summary>Returns the answer to a command whose key is kept only as a hash, or null. A retry renews the key.</summary>
    public Result? Recall(string key, UInt128 payload, ulong timeMs, ulong slot)
    {
        if (Hashes.Take(key, payload) is not { } isRetry)
            return null;
        var answer = new Result(isRetry ? ResultKind.ResultDropped : ResultKind.KeyConflict, default);
        // A hash has no slot, and Forgotten must cover the slot of this use when the key ends.
        if (isRetry)
            Keep(new KeptResult(key, payload, timeMs, answer, slot));
        return answer;
    }

    /// <summary>Returns true if an earlier copy of the same call may have been applied under a key that is forgotten now.</summary>
    public bool MayHaveForgotten(Command.Keyed command, ulong timeMs) =>
        Forgotten.Slot > command.AfterSlot
        || (Forgotten.Slot > 0 && command.RepeatedWithinMs > 0 && timeMs - Forgotten.TimeMs <= command.RepeatedWithinMs);

    public void Keep(KeptResult kept)
    {
        Restore(kept);
        while (IsOverLimit)
        {
            var oldest = RemoveOldest();
            if (Rules.KeysOutliveResults && IsOfUser(oldest))
                Hashes.Add(oldest.Key, oldest.Payload, oldest.TimeMs, Settings.IdempotencyKeepMs);
        }
    }

    /// <summary>Adds a key of a snapshot. It forgets no other key, because the replica that wrote the snapshot has not either.</summary>
    public void Restore(KeptResult kept)
    {
        byKey.Add(kept.Key, byAge.AddLast(HasByteLimit ? kept : kept with { Slot = 0 }));
        Bytes += SizeOf(kept);
        refusals += IsRefusal(kept) ? 1 : 0;
        userResults += IsOfUser(kept) ? 1 : 0;
    }

    public void Renew(string key, ulong timeMs, ulong slot)
    {
        var node = byKey[key];
        node.Value = node.Value with { TimeMs = timeMs, Slot = HasByteLimit ? slot : 0 };
        byAge.Remove(node);
        byAge.AddLast(node);
    }

    /// <summary>Returns all results in the order that <see cref="Restore"/> needs to restore them.</summary>
    public KeptResult[] Freeze() => [.. byAge];

    public void Clear()
    {
        byKey.Clear();
        byAge.Clear();
        Hashes.Clear();
        (Bytes, refusals, userResults) = (0, 0, 0);
    }

    private static bool IsRefusal(KeptResult kept) => kept.Result.Kind is ResultKind.OverQuota or ResultKind.Busy or ResultKind.KeysFull;

    private static bool IsOfUser(KeptResult kept) => !kept.IsTransient && !IsRefusal(kept);

    private static long SizeOf(KeptResult kept) => OverheadBytes + (sizeof(char) * kept.Key.Length) + kept.Result.CountedBytes;

    private ulong DueMsOf(ulong? usedMs) =>
        usedMs is { } used ? (used + Settings.IdempotencyKeepMs + SweepMs - 1) / SweepMs * SweepMs : ulong.MaxValue;

    private KeptResult RemoveOldest()
    {
        var oldest = byAge.First!.Value;
        if (oldest.Slot > 0)
            Forgotten = new ForgottenKey(oldest.Slot, oldest.TimeMs);
        Bytes -= SizeOf(oldest);
        refusals -= IsRefusal(oldest) ? 1 : 0;
        userResults -= IsOfUser(oldest) ? 1 : 0;
        byKey.Remove(oldest.Key);
        byAge.RemoveFirst();
        return oldest;
    }
}
