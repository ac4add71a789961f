using System.Text;
using Microsoft.Extensions.Logging;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.TestKit.Tests.Changes.Old;

namespace Paxos.TestKit.Tests.PlantedBugs;

public enum Bug
{
    None,
    ReadThenWrite,
    RetryWithoutKey,
    UnknownTakenForRefusal,
    TwoWritesWithoutTransaction,
    LocalRead,
    StateOnlyInMemory,
    NoFencingToken,
}

public sealed record ShopOptions(Bug Bug, string Node);

/// <summary>The request handlers of a shop. It knows nothing of the test kit, and has at most one bug.</summary>
public sealed partial class Shop(IPaxos paxos, ShopOptions options, ILogger<Shop> log)
{
    private const int TicketsInBlock = 10;

    private Task<string> lastIssue = Task.FromResult("");
    private int lastTicket = -1;
    private int blockEnd;

    public async Task CountVisitAsync()
    {
        var visits = paxos.Register<int>("visits");
        while (true)
        {
            var before = await visits.ReadAsync();
            var next = (before?.Value ?? 0) + 1;
            var written = options.Bug == Bug.ReadThenWrite
                ? await visits.WriteAsync(next)
                : await visits.TryReplaceAsync(before?.Version ?? 0, next);
            if (written is not null)
                return;
        }
    }

    public Task DeliverAsync(string delivery) => RetryAsync(() => paxos.StateMachine<StockCommand, Level>("stock")
        .ApplyAsync(new Move(delivery, 1), options.Bug == Bug.RetryWithoutKey ? null : delivery));

    /// <summary>Returns false only if the seat is not the customer's.</summary>
    public async Task<bool> BookAsync(string seat, string customer)
    {
        if (options.Bug != Bug.UnknownTakenForRefusal)
            return await RetryAsync(() => paxos.DecideAsync(seat, customer)) == customer;
        try
        {
            return await paxos.DecideAsync(seat, customer) == customer;
        }
        catch (PaxosException)
        {
            return false;
        }
    }

    public async Task OrderAsync(int id)
    {
        var (order, invoice, bytes) = ($"orders/{id}", $"invoices/{id}", Encoding.UTF8.GetBytes("open"));
        if (options.Bug != Bug.TwoWritesWithoutTransaction)
        {
            var both = new RegisterTransaction { Then = [RegisterStep.Put(order, bytes), RegisterStep.Put(invoice, bytes)] };
            await RetryAsync(() => paxos.Registers.TransactAsync(both));
            return;
        }
        await RetryAsync(() => paxos.Registers.WriteAsync(order, bytes));
        await RetryAsync(() => paxos.Registers.WriteAsync(invoice, bytes));
    }

    public Task RevokeAsync(string coupon) => paxos.Registers.WriteAsync(coupon, Encoding.UTF8.GetBytes("revoked"));

    public async Task<bool> IsValidAsync(string coupon) =>
        await paxos.Registers.ReadAsync(coupon, options.Bug == Bug.LocalRead ? Consistency.Local : Consistency.Linearizable) is null;

    /// <summary>Returns a name that no other call returns. Each node reserves its numbers in blocks.</summary>
    public Task<string> NextTicketAsync() => lastIssue = IssueAsync(after: lastIssue);

    private async Task<string> IssueAsync(Task after)
    {
        await after.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        var reserved = paxos.Register<int>($"tickets/{options.Node}");
        if (lastTicket < 0)
            lastTicket = blockEnd = (await reserved.ReadAsync())?.Value ?? 0;
        if (lastTicket == blockEnd)
        {
            await reserved.WriteAsync(options.Bug == Bug.StateOnlyInMemory ? blockEnd : blockEnd + TicketsInBlock);
            blockEnd += TicketsInBlock;
        }
        var ticket = $"ticket-{options.Node}{++lastTicket}";
        LogTicket(log, ticket);
        return ticket;
    }

    private async Task<T> RetryAsync<T>(Func<Task<T>> call)
    {
        while (true)
        {
            try
            {
                return await call();
            }
            catch (PaxosException e) when (e is OutcomeUnknownException or NotAppliedException)
            {
                LogRetry(log, e.GetType().Name);
                await Task.Delay(200);
            }
        }
    }

    [LoggerMessage(LogLevel.Information, "Issued {Ticket}")]
    private static partial void LogTicket(ILogger log, string ticket);

    [LoggerMessage(LogLevel.Warning, "Retrying after {Error}")]
    private static partial void LogRetry(ILogger log, string error);
}
