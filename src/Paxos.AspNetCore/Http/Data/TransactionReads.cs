using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Protocol.Registers;

namespace Paxos.AspNetCore.Http;

/// <summary>Estimates the size of a transaction's answer before the transaction is proposed.</summary>
internal static class TransactionReads
{
    /// <summary>Returns the size of the values that the larger branch would read from this node's replica.</summary>
    public static async Task<int> EstimateAsync(IRegisterStore registers, RegisterTransaction transaction, CancellationToken ct)
    {
        // The transaction itself reports why it is invalid.
        if (transaction.Then.Concat(transaction.Else).All(step => step.IsWrite) || transaction.ToCommand().Problem is not null)
            return 0;
        try
        {
            var bytes = Math.Max(await SumAsync(registers, transaction.Then, ct), await SumAsync(registers, transaction.Else, ct));
            return (int)Math.Min(bytes, RegisterCommand.MaxValueBytes);
        }
        catch (NotAppliedException)
        {
            return RegisterCommand.MaxValueBytes;
        }
    }

    private static async Task<long> SumAsync(IRegisterStore registers, IEnumerable<RegisterStep> steps, CancellationToken ct)
    {
        var bytes = 0L;
        // Not all at once, because the reads of a long transaction would exceed the limit of the calls in flight.
        foreach (var some in steps.Where(step => !step.IsWrite).Chunk(RegisterTransaction.MaxItems))
        {
            var items = await Task.WhenAll(some.Select(step => registers.ReadAsync(step.Key, Consistency.Local, ct)));
            bytes += items.Sum(item => (long)(item?.Value.Length ?? 0));
        }
        return bytes;
    }
}
