using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Node.Cli;
using Xunit.Abstractions;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class RegisterBankTests(ITestOutputHelper output)
{
    private const int Balance = 100;

    private static readonly string[] Accounts = [.. Enumerable.Range(0, 8).Select(number => $"bank/{number}")];
    private static readonly ICodec<int> Codec = Codecs.For<int>();

    private ulong opened;
    private int transfers;
    private int copies;
    private int failures;

    [Fact]
    public async Task Transfers_keep_the_sum_in_every_read_and_in_every_copy_while_nodes_are_killed()
    {
        await using var cluster = new ProcessCluster("paxos.log { snapshot-every-slots = 100, retain-slots = 20, digest-interval = 20 }");
        await cluster.InitializeAsync();
        await using var app = new ClientSystem(cluster.Ids.Select(cluster.Remoting), "", "");
        var store = app.Paxos.Registers;
        using var stop = new CancellationTokenSource();
        var opening = new RegisterTransaction { Then = [.. Accounts.Select(account => RegisterStep.Put(account, Codec.Encode(Balance)))] };
        await Eventually.HoldsAsync(() => TryAsync(async () => opened = (await store.TransactAsync(opening, "opening")).Revision), () => "the accounts are not open");
        Task[] clients = [.. Enumerable.Range(0, 4).Select(_ => RepeatAsync(() => TransferAsync(store))), RepeatAsync(() => CopyAsync(store, stop.Token))];

        try
        {
            await MoreTransfersAsync();
            for (var round = 0; round < 3; round++)
            {
                IReadOnlyList<string> victims = round < 2 ? [await cluster.LeaderAsync()] : cluster.Ids;
                await cluster.KillAsync(victims);
                cluster.Start(victims);
                await cluster.ReadyAsync(victims);
                await MoreTransfersAsync();
            }
        }
        finally
        {
            await stop.CancelAsync();
        }
        await Task.WhenAll(clients);
        output.WriteLine($"{transfers} transfers, {copies} states of the copy, {failures} failed calls");

        async Task RepeatAsync(Func<Task> call)
        {
            while (!stop.IsCancellationRequested)
                await TryAsync(call);
        }

        Task MoreTransfersAsync()
        {
            var (wantedTransfers, wantedCopies) = (transfers + 100, copies + 50);
            return Eventually.HoldsAsync(
                () => Task.FromResult((transfers >= wantedTransfers && copies >= wantedCopies) || clients.Any(client => client.IsFaulted)),
                () => $"there are {transfers} transfers and {copies} states of the copy");
        }
    }

    private static void AssertSum(IEnumerable<ReadOnlyMemory<byte>> balances) => Assert.Equal(Accounts.Length * Balance, balances.Sum(Codec.Decode));

    private async Task<bool> TryAsync(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (Exception e) when (e is NotAppliedException or OutcomeUnknownException or SessionExpiredException or OperationCanceledException)
        {
            Interlocked.Increment(ref failures);
            return false;
        }
    }

    private async Task TransferAsync(IRegisterStore store)
    {
        var all = (await store.RangeAsync("bank/")).Items.ToArray();
        AssertSum(all.Select(account => account.Value));
        Random.Shared.Shuffle(all);
        var amount = Random.Shared.Next(1, 50);
        var result = await store.TransactAsync(new()
        {
            If = [.. all[..2].Select(account => RegisterCheck.Version(account.Key, account.Version))],
            Then = [.. all.Zip([-amount, amount], (account, change) => RegisterStep.Put(account.Key, Codec.Encode(Codec.Decode(account.Value) + change)))],
            Else = [.. Accounts.Select(RegisterStep.Get)],
        });
        if (result.Succeeded)
            Interlocked.Increment(ref transfers);
        else
            AssertSum(result.Results.Select(found => found.Value!.Value));
    }

    private async Task CopyAsync(IRegisterStore store, CancellationToken ct)
    {
        var copy = RegisterViewState<int>.Empty;
        await foreach (var batch in store.WatchBatchesAsync("bank/", isPrefix: true, ct: ct))
        {
            copy = copy.After(batch, new RegisterDecoder<int>(store, Codec));
            // A member that is behind may not have the accounts yet.
            if (copy.Revision < opened)
                continue;
            Assert.Equal(Accounts.Length * Balance, copy.Items.Values.Sum(account => account.Value));
            Interlocked.Increment(ref copies);
        }
    }
}
