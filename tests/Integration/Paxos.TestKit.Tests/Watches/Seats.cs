using System.Collections.Immutable;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.TestKit.Tests.Watches;

internal sealed record SeatHold(string Seat, ulong UntilMs);

// The command holds a seat for a minute. All holds last equally long, so the first one ends first.
internal sealed class Seats() : StateMachine<ImmutableList<SeatHold>, string, string>([])
{
    public override ulong DueMs => State.IsEmpty ? ulong.MaxValue : State[0].UntilMs;

    public override string Apply(string command, in Context context)
    {
        if (State.Exists(hold => hold.Seat == command))
            return "taken";
        State = State.Add(new(command, context.TimeMs + 60_000));
        return "held";
    }

    public override void OnTime(in Context context)
    {
        Notify("expired", State[0].Seat);
        State = State.RemoveAt(0);
    }
}
