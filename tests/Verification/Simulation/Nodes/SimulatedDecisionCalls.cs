using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Verification.Simulation;

/// <summary>
/// Takes the calls about decisions at one node. While the node joins and may not propose yet, a call also goes to one voter after another.
/// </summary>
internal sealed class SimulatedDecisionCalls(SimulatedRole proposers, LogSimulation world)
{
    // The caller waits longer than the proposer, because the proposer knows best what became of the call.
    private const long GraceUs = 100_000;

    private readonly SimulatedNode node = proposers.Node;

    private readonly Dictionary<ulong, Call> pending = [];

    // Calls of other nodes, with the process of this node that took them.
    private readonly HashSet<(NodeId From, ulong Call, int Process)> taken = [];
    private ulong lastCall;

    public void Ask(string name, Value? value, Configuration inForce, Attempts? own, Action<Answer> ended)
    {
        var call = new Call(name, value, node.Life, (uint)lastCall, ended);
        if (world.Options.HandsDecisionsOn && DecisionCall.NeedsOthers(inForce, node.Id, hasProposer: true))
        {
            var id = ++lastCall;
            pending.Add(id, call);
            HandOn(id, inForce);
            node.At(world.Schedule.NowUs + (long)world.Options.CallWithin.TotalMicroseconds + GraceUs, () => Expire(id));
        }
        Propose(own, name, value, answer => OnProposer(call, answer));
    }

    public void On(NodeId from, string name, Message message, Attempts? own)
    {
        switch (message)
        {
            case HandedOn m when taken.Add((from, m.Call, node.Life)):
                var process = node.Life;
                Propose(own, name, m.Wish, answer =>
                {
                    taken.Remove((from, m.Call, process));
                    if (node.Life == process)
                        Send(from, name, new HandedBack(m.Call, answer));
                });
                break;
            // After a failure, another proposer may still answer.
            case HandedBack { Answer: not Answer.Failed } m when pending.TryGetValue(m.Call, out var call) && call.Process == node.Life:
                pending.Remove(m.Call);
                world.Marks.Hit(!call.IsOver, DecisionMarks.HandedBack);
                call.End(m.Answer);
                break;
        }
    }

    private static void Propose(Attempts? own, string name, Value? value, Action<Answer> ended)
    {
        if (own is null)
            ended(new Answer.Failed(CallOutcome.NotProposed));
        else
            own.Begin(name, value, ended);
    }

    private static void OnProposer(Call call, Answer answer)
    {
        if (answer is not Answer.Failed failed || call.Judge.ProposerFailed(failed.Outcome) != CallOutcome.Pending)
            call.End(answer);
    }

    private void HandOn(ulong id, Configuration inForce)
    {
        if (!pending.TryGetValue(id, out var call) || call.IsOver || call.Process != node.Life)
            return;
        var heard = inForce.Voters.Select(voter => voter.Id).Where(voter => voter != node.Id && node.Connectivity.Heard.ContainsKey(voter)).ToList();
        if (call.Judge.HandOn(heard) is { } proposer)
            Send(proposer, call.Name, new HandedOn(id, call.Wish));
        node.At(world.Schedule.NowUs + (long)world.Options.HeartbeatEvery.TotalMicroseconds, () => HandOn(id, inForce));
    }

    private void Expire(ulong id)
    {
        if (!pending.Remove(id, out var call) || call.IsOver)
            return;
        var outcome = call.Judge.Expire();
        world.Marks.Hit(outcome == CallOutcome.Unknown && call.Wish is not null, DecisionMarks.HandedOnUnknown);
        call.End(new Answer.Failed(outcome));
    }

    private void Send(NodeId to, string name, DecisionMessage message) => world.Send(proposers, to, new OfInstance(name, message));

    private sealed class Call(string name, Value? wish, int process, uint turn, Action<Answer> ended)
    {
        public string Name => name;

        public Value? Wish => wish;

        public int Process => process;

        public DecisionCall Judge { get; } = new(hasProposer: true, turn);

        public bool IsOver { get; private set; }

        public void End(Answer answer)
        {
            if (IsOver)
                return;
            IsOver = true;
            ended(answer);
        }
    }
}
