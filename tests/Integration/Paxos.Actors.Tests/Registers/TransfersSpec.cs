using System.Collections.Concurrent;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Members and clients of two releases of an app move credit between a few accounts, under all kinds of faults.</summary>
public sealed class TransfersSpec
{
    private const int Accounts = 4;
    private const long Opening = 40;

    private static readonly string[] Callers = ["a", "b", "c", "old-app", "new-app"];

    [Fact]
    [Trait("Tier", "ci")]
    public Task Each_transfer_is_applied_once_and_keeps_the_sum_and_the_properties() => VirtualTime.RunAsync(seeds: 2, () => RunAsync(""));

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData("paxos")]
    [InlineData("raft")]
    public Task Many_seeds_pass_with_each_protocol(string protocol) => VirtualTime.RunAsync(seeds: 20, () =>
    {
        VirtualTime.Require(CoveredEvent.UnknownOutcome);
        return RunAsync($"paxos.protocol = {protocol}");
    });

    private static async Task RunAsync(string settings)
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3, settings);
        var apps = Callers[3..].ToDictionary(name => name, name => cluster.StartApp(name));
        for (var account = 0; account < Accounts; account++)
            await cluster["a"].Register<NewAccount>($"accounts/{account}").WriteAsync(new(Opening, $"plan {account}"));
        var outcomes = new ConcurrentDictionary<int, Outcome>();

        await cluster.ExploreAsync(FaultKinds.All, TimeSpan.FromSeconds(20), CallAsync, on: Callers);

        Assert.Contains(Outcome.Applied, outcomes.Values);
        var balances = Enumerable.Repeat(Opening, Accounts).ToArray();
        foreach (var (number, first) in outcomes.OrderBy(each => each.Key))
        {
            var repeated = await TransferAsync(apps["new-app"].Registers, number, isNew: true);
            Assert.True(first != Outcome.Applied || repeated == Outcome.AppliedBefore, $"The repeated transfer {number} was {repeated}.");
            Assert.True(first != Outcome.Declined || repeated != Outcome.AppliedBefore, $"The declined transfer {number} was applied.");
            var times = (await cluster["a"].Register<int>($"receipts/{number}").ReadAsync())?.Value ?? 0;
            Assert.Equal(repeated == Outcome.Declined ? 0 : 1, times);
            var (from, to, amount) = TermsOf(number);
            (balances[from], balances[to]) = (balances[from] - (times * amount), balances[to] + (times * amount));
        }
        foreach (var (account, balance) in balances.Index())
        {
            var stored = await cluster["a"].Register<NewAccount>($"accounts/{account}").ReadAsync();
            Assert.Equal(new NewAccount(balance, $"plan {account}"), stored!.Value);
            Assert.InRange(balance, 0, Accounts * Opening);
        }

        async Task CallAsync(string caller, int number)
        {
            outcomes[number] = Outcome.Unknown;
            var store = apps.TryGetValue(caller, out var app) ? app.Registers : cluster[caller].Registers;
            outcomes[number] = await TransferAsync(store, number, isNew: caller is "c" or "new-app");
        }
    }

    private static (int From, int To, long Amount) TermsOf(int number) =>
        (number % Accounts, (number + 1 + (number / Accounts % (Accounts - 1))) % Accounts, 1 + (number * 7 % 23));

    private static async Task<Outcome> TransferAsync(IRegisterStore store, int number, bool isNew)
    {
        var (from, to, amount) = TermsOf(number);
        try
        {
            await store.TransactAsync(MoveAsync, new() { IdempotencyKey = $"transfer {number}" });
            return Outcome.Applied;
        }
        catch (AlreadyAppliedException)
        {
            return Outcome.AppliedBefore;
        }
        catch (OverflowException)
        {
            return Outcome.Declined;
        }

        // The receipt only counts. It does not keep a transfer from being applied again.
        async Task MoveAsync(TypedTransaction tx)
        {
            await AddAsync(tx, $"accounts/{from}", -amount, isNew);
            await AddAsync(tx, $"accounts/{to}", amount, isNew);
            tx.Set($"receipts/{number}", await tx.GetAsync<int>($"receipts/{number}") + 1);
        }
    }

    private static async Task AddAsync(TypedTransaction tx, string key, long amount, bool isNew)
    {
        if (isNew && await tx.GetAsync<NewAccount>(key) is { } account)
            tx.Set(key, account with { Balance = Covered(account.Balance + amount) });
        else
            tx.Set(key, new OldAccount(Covered(((await tx.GetAsync<OldAccount>(key))?.Balance ?? 0) + amount)));

        static long Covered(long balance) => balance >= 0 ? balance : throw new OverflowException("The funds are insufficient.");
    }

    private enum Outcome
    {
        Unknown,
        Applied,
        AppliedBefore,
        Declined,
    }

    private sealed record OldAccount(long Balance);

    private sealed record NewAccount(long Balance, string? Plan = null);
}
