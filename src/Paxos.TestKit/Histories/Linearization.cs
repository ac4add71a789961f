namespace Paxos.TestKit.Histories;

/// <summary>
/// Searches for an order of the operations on one register that explains all answers (Herlihy and Wing, 1990). An operation without an
/// answer may take effect at any time after its call, or never. The search is that of Wing and Gong, and remembers the states that it has
/// tried (Lowe, "Testing for linearizability", 2016).
/// </summary>
internal static class Linearization
{
    /// <summary>The search gives up after this number of states.</summary>
    public const int MaxStates = 200_000;

    /// <summary>Returns null if there is such an order.</summary>
    public static string? Problem(IReadOnlyList<RegisterOperation> history) => Problem(history, out _);

    /// <param name="isCertain">False: the search gave up.</param>
    public static string? Problem(IReadOnlyList<RegisterOperation> history, out bool isCertain) =>
        Problem(history, default(Register), (state, operation) => state.After(operation), out isCertain);

    /// <summary>Searches with another model.</summary>
    /// <param name="after">Returns the next state, or null if the operation cannot have got its answer in this state.</param>
    public static string? Problem<TOperation, TState>(
        IReadOnlyList<TOperation> history, TState first, Func<TState, TOperation, TState?> after, out bool isCertain)
        where TOperation : ITimedOperation
        where TState : struct
    {
        isCertain = true;
        var operations = history.OrderBy(operation => operation.InvokedUs).ToArray();
        var tried = new HashSet<(string Done, TState State)>();
        var best = 0;
        var todo = new Stack<(bool[] Done, TState State)>();
        todo.Push((new bool[operations.Length], first));
        while (todo.TryPop(out var at))
        {
            var left = Enumerable.Range(0, operations.Length).Where(i => !at.Done[i] && operations[i].ReturnedUs is not null).ToList();
            if (left.Count == 0)
                return null;
            best = Math.Max(best, operations.Length - left.Count);
            if (tried.Count > MaxStates)
            {
                isCertain = false;
                return $"no order was found among {MaxStates} states of {operations.Length} operations, but there may be one";
            }
            var before = left.Min(i => operations[i].ReturnedUs!.Value);
            // Pushed last, so tried first: the operation that was answered first.
            foreach (var i in Enumerable.Range(0, operations.Length)
                .Where(i => !at.Done[i] && operations[i].InvokedUs <= before)
                .OrderByDescending(i => operations[i].ReturnedUs ?? long.MaxValue))
            {
                // An unanswered operation without an effect may as well never have happened.
                if (after(at.State, operations[i]) is not { } state || (operations[i].ReturnedUs is null && state.Equals(at.State)))
                    continue;
                var done = (bool[])at.Done.Clone();
                done[i] = true;
                if (tried.Add((Key(done), state)))
                    todo.Push((done, state));
            }
        }
        return $"no order explains {string.Join("; ", operations.Select(operation => operation.ToString()))} (of {operations.Length} at most {best} at once)";
    }

    // The key holds the number of done operations at the beginning, and a bit for each later one. Its size depends on how many operations
    // overlap, not on the length of the history.
    private static string Key(bool[] done)
    {
        var first = Array.IndexOf(done, false) is var gap and >= 0 ? gap : done.Length;
        var behind = Math.Max(Array.LastIndexOf(done, true) + 1 - first, 0);
        return string.Create(2 + (behind + 15) / 16, (done, first, behind), (text, of) =>
        {
            text.Clear();
            (text[0], text[1]) = ((char)(of.first >> 16), (char)of.first);
            for (var i = 0; i < of.behind; i++)
                text[2 + i / 16] |= (char)((of.done[of.first + i] ? 1 : 0) << i % 16);
        });
    }

    /// <param name="Version">0: no value, or no client knows its version yet.</param>
    /// <param name="Least">Later changes have higher versions, even after a delete.</param>
    private readonly record struct Register(string? Value, ulong Version, ulong Least)
    {
        /// <summary>Returns null if the operation cannot have got its answer in this state.</summary>
        public Register? After(RegisterOperation operation)
        {
            if (operation.ReturnedUs is null)
                return AfterUnknown(operation);
            if (operation.Action == RegisterAction.Get)
                return operation.Read == Value ? Seen(operation.Version) : null;
            var seen = operation.Condition is null or 0 ? this : Value is null ? (Register?)null : Seen(operation.Condition.Value);
            if (!operation.Happened)
                return WouldHappen(operation) && seen is not null ? null : Seen(operation.Version);
            if (seen is not { } there || (operation.Condition == 0 && Value is not null) || operation.Version <= there.Least)
                return null;
            if (operation.Action == RegisterAction.Delete)
                return Value is null ? null : new Register(null, 0, operation.Version);
            return operation.Created == (Value is null) ? new Register(operation.Value, operation.Version, operation.Version) : null;
        }

        private bool WouldHappen(RegisterOperation operation) => operation.Condition switch
        {
            null => operation.Action == RegisterAction.Put || Value is not null,
            0 => Value is null && operation.Action == RegisterAction.Put,
            _ => Version == operation.Condition,
        };

        // The operation takes effect now. An operation that never did is not part of the order.
        private Register? AfterUnknown(RegisterOperation operation)
        {
            if (operation.Action == RegisterAction.Get)
                return null;
            if (operation.Condition is > 0 && (Value is null || Seen(operation.Condition.Value) is null))
                return null;
            if (operation.Condition == 0 && Value is not null)
                return null;
            var least = operation.Condition is > 0 ? Math.Max(Least, operation.Condition.Value) : Least;
            return operation.Action == RegisterAction.Put ? new Register(operation.Value, 0, least + 1) : Value is null ? null : new Register(null, 0, least + 1);
        }

        private Register? Seen(ulong version)
        {
            if (Value is null)
                return version == 0 ? this : null;
            if (Version != 0)
                return version == Version ? this : null;
            return version >= Least ? this with { Version = version, Least = version } : null;
        }
    }
}
