using System.Collections.Immutable;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Tests;

/// <summary>Applies numbers to an app's machine as a replica does, under given log rules.</summary>
internal sealed class MachineRig<TResult>
{
    public MachineRig(StateMachine<int, TResult> machine, ulong rules, ICodec<TResult>? results = null)
    {
        var adapter = new MachineAdapter<int, TResult>(machine, Codecs.For<int>(), Codecs.ForResults(results));
        Replica = new Replica(adapter, LogSettings.Default);
        Apply(new Command.UseRules(rules));
    }

    public Replica Replica { get; }

    /// <summary>Returns the result and the notifications.</summary>
    public (Result Result, Value[] Notifications) Apply(int command)
    {
        var effects = Apply(new Command.Keyed($"{Replica.AppliedSlot}", Value.FromUtf8($"{command}")));
        return (effects.OfType<Completed>().Single().Result, [.. effects.OfType<Notified>().Select(each => each.Notification)]);
    }

    private Effects Apply(Command command)
    {
        var effects = new Effects();
        var batch = new Batch(new Ballot(1, new NodeId("a")), 1, 0, ImmutableArray.Create(command.Encode()));
        Replica.Apply(Replica.AppliedSlot + 1, Entry.Of(batch), effects);
        return effects;
    }
}
