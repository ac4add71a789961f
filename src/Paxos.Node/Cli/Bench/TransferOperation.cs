using Paxos.Actors.Registers;

namespace Paxos.Node.Cli;

/// <summary>Moves credit between two random accounts, with a typed transaction.</summary>
internal sealed class TransferOperation(ClientTarget target, BenchKeys accounts) : IBenchOperation
{
    private static readonly byte[] Opened = RegisterCodec.For<Account>().Encode(new(1_000_000)).ToArray();

    public static int SizeBytes => Opened.Length;

    public int Prepared => accounts.Count;

    public Task<Answer> PrepareAsync(BenchTurn turn, CancellationToken ct) =>
        target.WriteAsync(turn.Endpoint, accounts.Of(turn.Number), Opened, Condition.None, ttl: null, ct);

    public Task<Answer> RunAsync(BenchTurn turn, CancellationToken ct)
    {
        var first = Random.Shared.Next(accounts.Count);
        var (payer, payee) = (accounts.Of(first), accounts.Of(first + Random.Shared.Next(1, accounts.Count)));
        return target.TransactAsync(TransferAsync, ct);

        async Task<bool> TransferAsync(TypedTransaction transaction)
        {
            var both = await Task.WhenAll(transaction.GetAsync<Account>(payer), transaction.GetAsync<Account>(payee));
            if (both is not [{ } paying, { } paid])
                return false;
            transaction.Set(payer, new Account(paying.Balance - 1));
            transaction.Set(payee, new Account(paid.Balance + 1));
            return true;
        }
    }

    public bool IsSuccess(Answer answer) => answer is Answer.Document<bool> { Content: true };

    private sealed record Account(long Balance);
}
