using Paxos.Protocol.Leases;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.Tests.Log;

public sealed class SuccessionTests
{
    private const ulong Clock = 1_800_000_000_000_000;
    private static readonly Command Rules = new Command.UseRules(LogRules.Newest);

    [Fact]
    public void A_later_cluster_has_a_higher_floor_whichever_copy_it_begins_with()
    {
        var first = default(Succession).Next(Clock, floor: 0, graceMs: 0);
        var ofFirst = first.Next(Clock + 1000, floor: 0, graceMs: 0);
        var ofOriginal = default(Succession).Next(Clock + 2000, floor: 0, graceMs: 0);
        Assert.True(first.Floor < ofFirst.Floor && ofFirst.Floor < ofOriginal.Floor);
        Assert.True(first.Next(clockUs: 5, floor: 0, graceMs: 0).Floor >= first.Floor + Succession.Gap);
        var raised = first.Next(Clock + 3000, Succession.MaxFloor, graceMs: 0);
        Assert.InRange(raised.Floor, Succession.MaxFloor, first.Next(Clock + 3001, Succession.MaxFloor, graceMs: 0).Floor - 1);
        Assert.Equal((raised.Floor + 1, raised.Floor + 2), (raised.Next(Clock + 3001, 0, 0).Floor, raised.Next(Clock + 3002, 0, 0).Floor));
    }

    [Fact]
    public void Only_the_first_copy_of_the_command_ends_the_sessions_and_raises_the_versions()
    {
        var rig = new ReplicaRig();
        var succeed = new Command.Succeed(new Succession(Clock, 0, 0));
        rig.At(0, Rules, new Command.Open(1), succeed);
        Assert.Equal(["2/1 SessionExpired"], rig.At(0, ReplicaRig.Write(2, 1, "a")));
        Assert.InRange(rig.Replica.Index, Clock, Clock + 10);
        var copy = new ReplicaRig();
        copy.Restore(rig.Snapshot());
        copy.At(0, new Command.Open(2), succeed);
        Assert.Equal((1, rig.Replica.Index), (copy.Replica.SessionCount, copy.Replica.Index));
    }

    [Fact]
    public void No_ticket_of_the_old_cluster_is_renewed_and_no_lease_is_granted_during_the_grace_period()
    {
        var replica = new Replica(new LeaseMachine(), LogSettings.Default);
        var keys = 0;
        Run(0, Rules);
        var (holder, waiter) = (Acquire(0, "held", "x", waits: true), Acquire(0, "held", "y", waits: true));
        Run(0, new Command.Succeed(new Succession(Clock, 0, GraceMs: 5000)));
        Assert.All(TicketState.Decode(Send(1, new LeaseCommand.Renew([holder.Ticket, waiter.Ticket]))), state => Assert.False(state.IsValid));
        Assert.Equal(0UL, Acquire(1, "free", "z", waits: false).Ticket);
        Assert.Equal((0UL, 0UL), (Acquire(1, "free", "z", waits: true).Token, Acquire(9000, "held", "x", waits: true).Token));
        Assert.Equal(("z", holder.Token), (State("free").Owner, State("held").Token));
        Run(10_000);
        Assert.True(State("held").Token > Clock);

        Value Run(ulong timeMs, params Command[] commands)
        {
            var effects = new Effects();
            replica.Apply(replica.AppliedSlot + 1, ReplicaRig.Batch(timeMs, commands), effects);
            // Each step goes on from a snapshot, which must therefore have everything.
            using var snapshot = new MemoryStream();
            replica.Freeze().Write(snapshot);
            var size = replica.SizeBytes;
            snapshot.Position = 0;
            replica = new Replica(new LeaseMachine(), LogSettings.Default);
            replica.Restore(snapshot);
            Assert.Equal(size, replica.SizeBytes);
            return effects.OfType<Completed>().LastOrDefault()?.Result.Value ?? default;
        }

        Value Send(ulong timeMs, LeaseCommand command) => Run(timeMs, new Command.Keyed($"{++keys}", command.Encode()));

        LeaseAnswer Acquire(ulong timeMs, string name, string owner, bool waits) =>
            LeaseAnswer.Decode(Send(timeMs, new LeaseCommand.Acquire(name, owner, (UInt128)keys, TimeoutMs: 10_000, waits, "")));

        LeaseState State(string name) => LeaseState.Decode(replica.Query(LeaseMachine.Question(name)));
    }
}
