using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.TestKit.Tests.Watches;

[JsonDerivedType(typeof(Book), "book"), JsonDerivedType(typeof(Peek), "peek"), JsonDerivedType(typeof(Trim), "trim")]
internal abstract record AccountCommand;
internal sealed record Book(int Amount) : AccountCommand;
internal sealed record Peek : AccountCommand;
internal sealed record Trim(ulong Through) : AccountCommand;

internal sealed record Booking(ulong Index, int Amount);
internal sealed record Books(long Balance, ImmutableList<Booking> Outbox);

internal sealed class Account() : StateMachine<Books, AccountCommand, Booking[]>(new(0, []))
{
    public override Booking[] Apply(AccountCommand command, in Context context)
    {
        if (command is Book book)
        {
            State = new(State.Balance + book.Amount, State.Outbox.Add(new(context.Index, book.Amount)));
            Notify("outbox", []);
        }
        else if (command is Trim trim)
        {
            State = State with { Outbox = State.Outbox.RemoveAll(booking => booking.Index <= trim.Through) };
        }
        return [];
    }

    public override Booking[] Query(AccountCommand question) => [.. State.Outbox.Take(100)];
}

internal static class Relay
{
    public static async Task RunAsync(IPaxos paxos, Func<Booking[], Task> publish, CancellationToken ct)
    {
        var account = paxos.StateMachine<AccountCommand, Booking[]>("account");
        await foreach (var _ in account.WatchAsync("outbox", ct: ct))
        {
            while (true)
            {
                try
                {
                    if (await account.QueryAsync(new Peek(), ct: ct) is not [.., var last] bookings)
                        break;
                    await publish(bookings);
                    await account.ApplyAsync(new Trim(last.Index), ct: ct);
                }
                catch (PaxosException) { await Task.Delay(1000, ct); }
            }
        }
    }
}
