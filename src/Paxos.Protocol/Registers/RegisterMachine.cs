// Only the type Stream is used. The host decides whether it is a file or memory.
#pragma warning disable RS0030
using System.Collections.Immutable;
using System.Text;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.Registers;

/// <summary>
/// The state machine that stores registers by key. A register's version is the number of the change that wrote it, so a version is never
/// used again.
/// </summary>
/// <param name="onSessionKey">Is told when a user's session gets a key. No result depends on it.</param>
internal sealed class RegisterMachine(Action<SessionKey>? onSessionKey = null) : IStateMachine
{
    // Every replica holds the results of a slot at once, and a slot of tiny commands could otherwise read a gigabyte.
    private const int MaxSlotReadBytes = 16 * RegisterCommand.MaxValueBytes;

    // The result of a long transaction must fit into the smallest frame too.
    private const long StepResultBytes = 16;

    private readonly CanonicalWriter scratch = new(capacity: 0);
    private RegisterState state = new();

    // A snapshot is taken between two slots, so it needs neither.
    private ulong slot;
    private long slotReadBytes;

    /// <summary>The last <see cref="Context.Index"/> that this machine has handled.</summary>
    public ulong Revision { get; private set; }

    public int Count => Registers.Count;

    public long SizeBytes => state.SizeBytes;

    public ulong DueMs => Math.Min(Registers.Earliest?.DueMs ?? ulong.MaxValue, state.Sessions.Earliest?.DueMs ?? ulong.MaxValue);

    private RegisterTable Registers => state.Registers;

    private Value Deletion => new RegisterChange(null, Revision).Encode();

    public void Apply(in Context context, Value command, IOutput output)
    {
        Revision = context.Index;
        if (slot != context.Slot)
            (slot, slotReadBytes) = (context.Slot, 0);
        state.Sessions.Sweep();
        if (!context.Rules.CommandsCanBeAttempts && AttemptIn(command) != AttemptKind.None)
            throw new FormatException(RegisterCommandFormat.NoSuchCommand);
        var decoded = RegisterCommand.Decode(command);
        if (decoded is RegisterCommand.Put { KeepsLifetime: true } && !context.Rules.PutsKeepLifetimes)
            throw new FormatException(RegisterCommandFormat.NoSuchCommand);
        if (decoded is RegisterCommand.RenewSessions && !context.Rules.SessionsRenewTogether)
            throw new FormatException(RegisterCommandFormat.NoSuchCommand);
        output.Result(state.Refuse(decoded, decoded.User)?.Encode() ?? decoded switch
        {
            RegisterCommand.Transaction transaction => Transact(transaction, context.TimeMs, output),
            RegisterCommand.RenewSessions renewal => Renew(renewal, context.TimeMs).Encode(),
            RegisterCommand.OfManyKeys ofManyKeys => new CountResult(ApplyToMany(ofManyKeys, context.TimeMs, output)).Encode(),
            _ => ApplyToOne(decoded, context.TimeMs, output).Encode(),
        });
    }

    public bool MayGrow(Value command) => RegisterCommand.Decode(command) switch
    {
        RegisterCommand.Transaction transaction => (Holds(transaction) ? transaction.Then : transaction.Else).Sum(state.GrowthOf) > 0,
        RegisterCommand.OfManyKeys ofManyKeys => ofManyKeys is RegisterCommand.OpenSession,
        var ofKey => state.GrowthOf(ofKey) > 0,
    };

    public bool AsksForRetry(Value result) => RegisterRefusal.In(result) is { Kind: RefusalKind.SlotFull };

    public AttemptKind AttemptIn(Value command) => RegisterCommandFormat.AttemptIn(command);

    public bool HasSucceeded(Value result) => TransactionResult.HasSucceeded(result);

    /// <summary>
    /// Revokes all sessions, because their owners may rely on writes that were lost with the old cluster. The keys stay for one more
    /// timeout, because an owner may have renewed its session just before the old cluster ended.
    /// </summary>
    public void OnSuccession(ulong graceMs, in Context context, IOutput output)
    {
        Revision = context.Index;
        foreach (var session in state.Sessions.All.ToList())
            state.Sessions.Set(session with { IsRevoked = true, DueMs = DueAt(context.TimeMs, session.TimeoutMs) });
    }

    public void OnSessionOpened(ulong session, ulong timeoutMs, in Context context, IOutput output) => Revision = context.Index;

    public void OnSessionClosed(ulong session, in Context context, IOutput output) => Revision = context.Index;

    /// <summary>Ends one expired register or session per call, so that each has its own revision.</summary>
    public void OnTime(in Context context, IOutput output)
    {
        Revision = context.Index;
        var dueMs = DueMs;
        if (dueMs > context.TimeMs)
            return;
        if (Registers.Earliest is { } register && register.DueMs == dueMs)
        {
            state.Remove(Registers.Locate(register.Key));
            output.Notify(Encoding.UTF8.GetString(register.Key), Deletion);
        }
        else if (state.Sessions.Earliest is { } session)
        {
            NotifyDeleted(state.End(session), output);
        }
    }

    public Value Query(Value question) => Answer(RegisterQuery.Decode(question)).Encode();

    /// <summary>Answers a query without copying the values. Any thread may read the answer later.</summary>
    /// <param name="timeMs">The log's time, from which the rows count their remaining time to live. Null: they report none.</param>
    public RegisterAnswer Answer(RegisterQuery query, ulong? timeMs = null) => query switch
    {
        RegisterQuery.Get get => new RegisterAnswer(Revision, Registers.Find(get.Key) is { } found ? ImmutableArray.Create(found.ToRow(timeMs, get.Key)) : [], Next: null),
        RegisterQuery.Range range => AnswerRange(range, timeMs),
    };

    /// <summary>
    /// Returns the registers whose keys have the prefix, sorted. Later commands do not change the list, and any thread may read it.
    /// </summary>
    public IReadOnlyList<RegisterRow> All(string prefix)
    {
        var range = Registers.Range(prefix);
        // A frozen view slows down the next write of each page, and keeps all old values in memory. So a short list is copied.
        if (!range.Stored.Skip(RegisterQuery.MaxLimit).Any())
            return [.. range];
        Registers.Freeze();
        return range;
    }

    /// <summary>Returns sessions in the order of their ids.</summary>
    public IReadOnlyList<ListedSession> ListSessions(ulong after, int limit) =>
        [.. state.Sessions.After(after).Take(limit).Select(WithKeys)];

    /// <summary>Returns the ids of the user's sessions that have a key which matches.</summary>
    public IReadOnlyList<ulong> FindSessions(string user, Func<string, bool> matches) =>
        [.. state.Sessions.All.Where(session => session.User == user && KeysOf(session).Any(matches)).Select(session => session.Id)];

    public ISnapshotView Freeze() => new RegisterSnapshot(Revision, state);

    public void Restore(Stream snapshot)
    {
        try
        {
            // The old state is released first, because both may not fit into memory.
            (state, slotReadBytes) = (new RegisterState(), 0);
            Revision = RegisterSnapshot.Read(snapshot, state);
        }
        catch (FormatException e)
        {
            throw new InvalidDataException($"The snapshot does not contain valid registers: {e.Message}.", e);
        }
    }

    private static ulong DueAt(ulong timeMs, ulong? ttlMs) =>
        ttlMs is { } ttl && ttl < ulong.MaxValue - timeMs ? timeMs + ttl : ulong.MaxValue;

    private ListedSession WithKeys(KeySession session) => new(session, [.. KeysOf(session).Take(ListedSession.MaxKeys + 1)]);

    private IEnumerable<string> KeysOf(KeySession session) => state.Sessions.RegistersOf(session)
        .Where(register => Registers.Locate(register.Key).Found == register)
        .Select(register => Encoding.UTF8.GetString(register.Key));

    private RegisterResult ApplyToOne(RegisterCommand command, ulong timeMs, IOutput output)
    {
        var (before, change) = Run(command, command.User, timeMs);
        if (change is null)
            return new RegisterResult(Happened: false, Created: false, before?.Version ?? 0);
        output.Notify(command.Key, change.Value);
        return new RegisterResult(Happened: true, Created: before is null, Revision);
    }

    /// <summary>Runs a read, a put or a delete. The change is null if the register stays as it was.</summary>
    private (StoredRegister? Before, Value? Change) Run(RegisterCommand step, string user, ulong timeMs)
    {
        var key = Encoding.UTF8.GetBytes(step.Key);
        var place = Registers.Locate(key);
        if (step is RegisterCommand.Get || !step.Allows(place.Found?.Version ?? 0))
            return (place.Found, null);
        if (step.Fence != 0)
            state.SetFence(key, step.Fence);
        if (step is RegisterCommand.Put put)
        {
            var kept = put.KeepsLifetime ? place.Found : null;
            var dueMs = put.TtlMs is null && kept is { } old ? old.DueMs : DueAt(timeMs, put.TtlMs);
            // A kept session needs no permission, because the put neither adds a key to it nor extends it.
            var session = put.Session == 0 ? kept?.Session ?? 0 : put.Session;
            var register = new StoredRegister(key, put.Value.Bytes.Span, Revision, dueMs, scratch, session);
            state.Put(place, register);
            if (onSessionKey is not null && state.Sessions.Find(put.Session) is { User: not "" and var owner })
                onSessionKey(new SessionKey(owner, put.Key, IsByAdmin: user is ""));
            return (place.Found, register.Change);
        }
        if (place.Found is null)
            return (null, null);
        state.Remove(place);
        return (place.Found, Deletion);
    }

    private bool Holds(RegisterCommand.Transaction transaction)
    {
        foreach (var comparison in transaction.If.AsSpan())
        {
            if (!comparison.HoldsFor(Registers.Find(comparison.Key)))
                return false;
        }
        return true;
    }

    private Value Transact(RegisterCommand.Transaction transaction, ulong timeMs, IOutput output)
    {
        var holds = Holds(transaction);
        var steps = (holds ? transaction.Then : transaction.Else).AsSpan();
        if (Refuse(steps, transaction.User) is { } refusal)
            return refusal.Encode();
        for (var sweeps = (steps.Length - 1) / RegisterCommand.Transaction.MaxItems; sweeps > 0; sweeps--)
            state.Sessions.Sweep();
        var found = ImmutableArray.CreateBuilder<RegisterChange>(steps.Length);
        var changes = new List<(string, Value)>(steps.Length);
        foreach (var step in steps)
        {
            var (before, change) = Run(step, transaction.User, timeMs);
            found.Add(new RegisterChange(step is RegisterCommand.Get ? before?.Value : null, before?.Version ?? 0));
            if (change is not null)
                changes.Add((step.Key, change.Value));
        }
        output.Notify(new TransactionChanges(changes));
        return new TransactionResult(holds, Revision, found.MoveToImmutable()).Encode();
    }

    // No step depends on another, because their keys differ. So all are checked first, and a transaction needs no rollback.
    private RegisterRefusal? Refuse(ReadOnlySpan<RegisterCommand> steps, string user)
    {
        var readBytes = StepResultBytes * Math.Max(0, steps.Length - RegisterCommand.Transaction.MaxItems);
        foreach (var step in steps)
        {
            if (state.Refuse(step, user) is { } refusal)
                return refusal;
            if (step is RegisterCommand.Get)
                readBytes += Registers.Find(step.Key)?.Value.Bytes.Length ?? 0;
        }
        if (readBytes > RegisterCommand.MaxValueBytes)
            return new RegisterRefusal(RefusalKind.ReadsTooLarge, (ulong)readBytes);
        if (slotReadBytes + readBytes > MaxSlotReadBytes)
            return new RegisterRefusal(RefusalKind.SlotFull, (ulong)readBytes);
        slotReadBytes += readBytes;
        return null;
    }

    /// <summary>Returns the number of keys or fencing tokens that were removed.</summary>
    private int ApplyToMany(RegisterCommand.OfManyKeys command, ulong timeMs, IOutput output)
    {
        switch (command, state.Sessions.Find(command.Session))
        {
            case (RegisterCommand.DeletePrefix, _):
                return NotifyDeleted(state.DeletePrefix(command.Key), output);
            case (RegisterCommand.ForgetFences, _):
                return state.Fences.Cut(command.Key).Count;
            case (RegisterCommand.OpenSession { Session: not 0 } open, _):
                state.Sessions.Set(new KeySession(open.Session, open.User, open.TimeoutMs, DueAt(timeMs, open.TimeoutMs)));
                return 0;
            case (RegisterCommand.RenewSession, { } session):
                Renew(session, timeMs);
                return 0;
            case (RegisterCommand.CloseSession, { } session):
                return NotifyDeleted(state.End(session), output);
            default:
                throw new FormatException("the command names no session");
        }
    }

    private RenewalResult Renew(RegisterCommand.RenewSessions renewal, ulong timeMs)
    {
        var (ended, forbidden) = (ImmutableArray.CreateBuilder<ulong>(), ImmutableArray.CreateBuilder<ulong>());
        foreach (var id in renewal.Ids.AsSpan())
        {
            var session = state.Sessions.Find(id);
            if (RegisterState.RefusalOf(session, renewal, renewal.User) is { } refusal)
                (refusal == RefusalKind.SessionEnded ? ended : forbidden).Add(id);
            else
                Renew(session!, timeMs);
        }
        return new RenewalResult(ended.DrainToImmutable(), forbidden.DrainToImmutable());
    }

    private void Renew(KeySession session, ulong timeMs) => state.Sessions.Set(session with { DueMs = DueAt(timeMs, session.TimeoutMs) });

    private int NotifyDeleted(RegisterTable deleted, IOutput output)
    {
        output.Notify(new DeletedKeys(deleted, Deletion));
        return deleted.Count;
    }

    private RegisterAnswer AnswerRange(RegisterQuery.Range range, ulong? timeMs) =>
        range.Cut(Revision, Registers.Range(range.Prefix, range.After).Stored.Select(register => register.ToRow(timeMs)));
}
