using System.Collections.Immutable;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Bench.Growth.Apis;

/// <summary>An app's state machine. A command names a counter, increments it, and notifies the topic of that name.</summary>
internal sealed class Counters() : StateMachine<ImmutableDictionary<string, int>, string, int>(ImmutableDictionary<string, int>.Empty)
{
    public const string Name = "counters";

    public override int Apply(string command, in Context context)
    {
        var next = Query(command) + 1;
        State = State.SetItem(command, next);
        Notify(command, next);
        return next;
    }

    public override int Query(string question) => State.GetValueOrDefault(question);
}
