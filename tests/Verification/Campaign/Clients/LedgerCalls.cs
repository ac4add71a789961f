using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Campaign;

/// <summary>Appends to the <see cref="Ledger"/> with and without idempotency keys, and in sessions. Each command is applied at most once.</summary>
internal sealed class LedgerCalls(World world, Holders holders)
{
    private const int MaxTries = 3;

    private readonly Dictionary<int, long> positions = [];

    public Receipts Receipts { get; } = new(world, "The command");

    public async Task CallAsync(Client client)
    {
        var number = Receipts.Begin();
        var isTransient = world.Plan.ForgetsKeys && number % 2 == 0;
        var key = client.Random.Chance(0.7) ? $"{(isTransient ? "paxos-retry" : "command")}-{number}" : null;
        var mayRepeat = key is not null && (!world.Plan.ForgetsKeys || (!isTransient && KeysOutliveResults(client)));
        var (outcome, position) = await ApplyAsync();
        var era = world.Era;
        // As if the app had lost the answer, and came back when the result may be gone.
        if (mayRepeat && world.Plan.ForgetsKeys && number % 4 == 1 && outcome == Outcome.Answered)
        {
            outcome = Outcome.Unknown;
            await client.DelayAsync(1, 3);
        }
        for (var tries = 1; mayRepeat && outcome == Outcome.Unknown && tries < MaxTries; tries++)
        {
            world.Count(Rare.KeyRepeated);
            (outcome, position) = await ApplyAsync();
            outcome = outcome == Outcome.Refused || era != world.Era ? Outcome.Unknown : outcome;
        }

        End(number, outcome, position);

        Task<(Outcome, long)> ApplyAsync() => client.CallAsync(ct => WhenHostedAsync(LedgerOf(client).ApplyAsync(number, key, ct)));
    }

    /// <summary>Opens a session, asks for the ledger's lock, and appends for a while.</summary>
    public async Task HoldAsync(Client client)
    {
        var (began, timeout) = (world.Now, World.Seconds(client.Random.Next(2, 5)));
        if (await client.CallAsync(ct => WhenHostedAsync(LedgerOf(client).OpenSessionAsync(timeout, ct))) is not (Outcome.Answered, { } opened))
            return;
        await using var session = opened;
        var (_, token) = await client.CallAsync(ct => WhenHostedAsync(session.ApplyAsync(Ledger.Take, ct)));
        // A pause delays the end of a session, as its documentation says.
        bool IsHeld() => !session.Ended.IsCancellationRequested && client.PausedUntil < began;
        if (token > 0)
            holders.OnWon("the ledger's lock", client, (ulong)token, IsHeld);
        for (var left = client.Random.Next(1, 5); left > 0 && !session.Ended.IsCancellationRequested; left--)
        {
            await client.DelayAsync(0.1, 1.2);
            var number = Receipts.Begin();
            var (outcome, position) = await client.CallAsync(ct => WhenHostedAsync(session.ApplyAsync(number, ct)));
            End(number, outcome, position);
        }

        world.Count(Rare.SessionEnded, token > 0 && session.Ended.IsCancellationRequested);
    }

    public async Task CheckAsync(PaxosExtension node)
    {
        var readAt = world.Now;
        var entries = await node.StateMachine<int, long>(Ledger.Name).QueryAsync((Ledger ledger) => ledger.Entries);
        Receipts.Check(entries, readAt, node.Settings.Node.ToString());
        foreach (var (position, number) in entries.Index().Where(entry => Receipts.IsAcknowledged(entry.Item)))
        {
            world.Require(
                positions[number] == position,
                LogInvariant.ExactlyOnce,
                () => $"The command {number} was answered with the position {positions[number]}, but is at {position}.");
        }
    }

    private static bool KeysOutliveResults(Client client) =>
        client.Node?.Machines.All(machine => machine.Group.Board.Rules >= LogRules.Oldest) == true;

    private static IStateMachineClient<int, long> LedgerOf(Client client) => client.Paxos.StateMachine<int, long>(Ledger.Name);

    // While the ledger is being added, an app may call a member without it. An earlier copy may have reached another member.
    private async Task<T> WhenHostedAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (ArgumentException e) when (world.Plan.Late == LateGroup.Ledger)
        {
            throw new OutcomeUnknownException(e.Message);
        }
        catch (PaxosException e)
        {
            world.Count(Rare.ResultDropped, e.Message.Contains("idempotency-max-bytes", StringComparison.Ordinal));
            world.Count(Rare.KeyRefused, e.Message.Contains("idempotency-capacity", StringComparison.Ordinal));
            throw;
        }
    }

    private void End(int number, Outcome outcome, long position)
    {
        Receipts.End(number, outcome);
        positions[number] = position;
    }
}
