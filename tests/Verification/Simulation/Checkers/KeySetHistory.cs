using Paxos.Protocol;
using Paxos.Protocol.Registers;
using Paxos.TestKit.Histories;

namespace Paxos.Verification.Simulation;

/// <summary>
/// Generates random transactions, fenced writes, prefix deletes and session commands, and checks that their answers are linearizable. Both
/// simulators use it. The keys of one set share their first three segments.
/// </summary>
/// <param name="timeoutMs">The timeout of each session.</param>
/// <param name="isExact">
/// False: a session may end in another group first, and a client may repeat a close. So their answers say less about the keys' group.
/// </param>
/// <param name="count">Called with each rare event.</param>
internal sealed class KeySetHistory(ulong timeoutMs, bool isExact, Action<string> count)
{
    public const string ElseBranch = "a transaction ran its other branch";
    public const string StaleToken = "a write with a stale fencing token was refused";
    public const string PrefixDeleted = "a prefix delete removed several keys";
    public const string SessionClosed = "keys were deleted with their session";
    public const string SessionExpired = "a session of the registers expired";

    // A new set of keys begins before the search becomes too expensive.
    private const int MaxOperations = 40;
    private const int MaxUnanswered = 8;

    private readonly List<List<KeySetOperation>> sets = [];
    private int lastEra;
    private int firstOfEra = 1;
    private int lastValue;

    public static IReadOnlyList<string> RareEvents { get; } = [ElseBranch, StaleToken, PrefixDeleted, SessionClosed, SessionExpired];

    /// <summary>Returns why the answers are not linearizable, or null. A search that gives up says so, and counts as a problem.</summary>
    public string? FindProblem() => sets
        .Select(set => Linearization.Problem(set, KeySetModel.Empty, (state, operation) => state.After(operation), out _))
        .FirstOrDefault(problem => problem is not null);

    /// <param name="era">Changes when a restored cluster may have lost writes.</param>
    /// <param name="hasRules">True if the log takes attempts, puts that keep a session, and renewals of several sessions.</param>
    public KeySetOperation Begin(Random random, long nowUs, int era = 0, bool hasRules = false)
    {
        // Half of the timeout allows for fast clocks.
        var untilUs = nowUs + ((long)timeoutMs * 500);
        if (sets is [.., var set] && era == lastEra && set.Count < MaxOperations && set.Count(each => each.ReturnedUs is null) < MaxUnanswered)
        {
            var command = Draw(random, hasRules);
            set.Add(new KeySetOperation(hasRules ? SometimesAsAttempt(command) : command, nowUs) { KeepsUntilUs = untilUs });
            return set[^1];
        }
        var session = (ulong)sets.Count + 1;
        var open = new KeySetOperation(new RegisterCommand.OpenSession(timeoutMs) { Session = session }, nowUs) { KeepsUntilUs = untilUs };
        sets.Add([open, new KeySetOperation(new RegisterCommand.CloseSession { Session = session }, untilUs) { IsExpiry = true }]);
        if (era != lastEra)
            (lastEra, firstOfEra) = (era, sets.Count);
        return open;
    }

    public void Return(KeySetOperation operation, Value result, long nowUs)
    {
        var answer = KeySetModel.Describe(operation.Command, result);
        var set = SetOf(operation);
        var hasEnded = answer == nameof(RefusalKind.SessionEnded);
        var isVague = !isExact && (hasEnded ? operation.Command is RegisterCommand.OfSession : answer == "0" && operation.Command is RegisterCommand.CloseSession);
        (operation.ReturnedUs, operation.Answer) = (nowUs, isVague ? null : answer);
        var wasOpen = set[0].ReturnedUs < operation.InvokedUs;
        var rare = (operation.Command, answer) switch
        {
            _ when hasEnded => wasOpen && set.Count(each => each.Command is RegisterCommand.CloseSession) == 1 ? SessionExpired : null,
            (_, nameof(RefusalKind.StaleToken)) => StaleToken,
            (RegisterCommand.Transaction, _) when !TransactionResult.Decode(result).Succeeded => ElseBranch,
            (RegisterCommand.DeletePrefix, not ("0" or "1")) => PrefixDeleted,
            (RegisterCommand.CloseSession, not "0") => SessionClosed,
            _ => null,
        };
        if (rare is not null)
            count(rare);
    }

    /// <summary>The operation was not applied. An opening stays, because it may have succeeded in some groups.</summary>
    public void Withdraw(KeySetOperation operation)
    {
        if (operation.Command is not RegisterCommand.OpenSession)
            SetOf(operation).Remove(operation);
    }

    /// <summary>Adds a read of every set of the era, so that its last writes are checked too.</summary>
    /// <param name="read">Returns the values of one state that is newer than all answers.</param>
    public void ReadAll(Func<string, string?> read, long nowUs, int era = 0)
    {
        for (var number = firstOfEra; number <= sets.Count && era == lastEra; number++)
        {
            var gets = Enumerable.Range(0, KeySetModel.Keys).Select(index => new RegisterCommand.Get(PrefixOf(number) + index)).ToList();
            sets[number - 1].Add(new KeySetOperation(new RegisterCommand.Transaction(default, new([.. gets]), default), nowUs)
            {
                ReturnedUs = nowUs,
                Answer = KeySetModel.Words(succeeded: true, gets.Select(get => read(get.Key)).Select(value => (value is not null, value))),
            });
        }
    }

    private RegisterCommand SometimesAsAttempt(RegisterCommand command) =>
        command is RegisterCommand.Transaction drawn && lastValue % 2 == 0 && !drawn.Then.Any(step => step is RegisterCommand.Get)
            ? new RegisterCommand.Transaction(drawn.If, new([.. drawn.Then.Select(Keeping)]), default) { Attempt = 1 }
            : command;

    private static RegisterCommand Keeping(RegisterCommand step) =>
        step is RegisterCommand.Put put ? put with { KeepsLifetime = true } : step;

    private string PrefixOf(int number) => $"set/{lastEra}/{number}/";

    private List<KeySetOperation> SetOf(KeySetOperation operation) => sets.FindLast(set => set.Contains(operation))!;

    private RegisterCommand Draw(Random random, bool hasRules)
    {
        var (session, prefix) = ((ulong)sets.Count, PrefixOf(sets.Count));
        return random.Next(20) switch
        {
            0 => new RegisterCommand.CloseSession { Session = session },
            // The second session never exists.
            1 when hasRules && lastValue % 2 == 0 => new RegisterCommand.RenewSessions(new([session, KeySetModel.NoSession])),
            1 => new RegisterCommand.RenewSession { Session = session },
            2 or 3 => new RegisterCommand.DeletePrefix(prefix),
            4 => new RegisterCommand.ForgetFences(prefix),
            < 9 when Step(Keys(1).Single()) is not RegisterCommand.Get and var single =>
                single is RegisterCommand.Put put && hasRules && lastValue % 2 == 0 ? put with { KeepsLifetime = true } : single,
            _ => new RegisterCommand.Transaction(
                new([.. Keys(random.Next(2)).Select(Comparison)]), new([.. Keys(random.Next(2, 4)).Select(Step)]), new([.. Keys(random.Next(4)).Select(Step)])),
        };

        IEnumerable<string> Keys(int count) => Enumerable.Range(random.Next(KeySetModel.Keys), count).Select(index => $"{prefix}{index % KeySetModel.Keys}");

        KeyComparison Comparison(string key) =>
            new(key, Relation.Equal, Version: 0, random.Next(2) == 0 ? null : Value.FromUtf8($"{lastValue - random.Next(3)}"));

        RegisterCommand Step(string key) => random.Next(6) switch
        {
            0 or 1 => new RegisterCommand.Get(key),
            2 => new RegisterCommand.Delete(key) { Fence = Fence() },
            var kind => new RegisterCommand.Put(key, Value.FromUtf8($"{++lastValue}")) { Session = kind == 3 ? session : 0, Fence = Fence() },
        };

        ulong Fence() => (ulong)Math.Max(0, random.Next(-8, 4));
    }
}
