using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Verification.Simulation;

/// <summary>An app that opens sessions of the log, and renews some of them together at any node. The others expire.</summary>
internal sealed class SessionOwner(LogSimulation world)
{
    public const string EndedAlone = "a renewal of several sessions found that only some had ended";

    private const int MaxPauseUs = 200_000;
    private const ulong TimeoutMs = 400;
    private const int Sessions = 4;

    private readonly List<ulong> open = [];

    public void Begin() => world.Schedule.In(world.Random.Next(MaxPauseUs), Call);

    private void Call()
    {
        if (world.IsCalm)
            return;
        var up = world.Nodes.FindAll(node => node.Front is not null && !node.IsPaused && node.Replica?.Rules >= LogRules.Oldest);
        if (up.Count == 0)
            Begin();
        else if (open.Count < Sessions)
            Open(up[world.Random.Next(up.Count)].Front!);
        else
            Renew(up[world.Random.Next(up.Count)].Front!);
    }

    private void Open(SimulatedClient front) => front.Relay(new Command.Open(world.NextId(), TimeoutMs), (outcome, result) =>
    {
        if (outcome == Outcome.Done)
            open.Add(new CanonicalReader(result.Bytes.Span).Number());
        world.Schedule.In(outcome == Outcome.Done ? 0 : MaxPauseUs, Call);
    });

    private void Renew(SimulatedClient front)
    {
        var omitted = open[world.Random.Next(open.Count)];
        var renewal = new Command.KeepAllAlive(open.Where(session => session != omitted).ToImmutableArray(), world.NextId());
        world.Groups[0].Machines.Renewing(renewal);
        front.Relay(renewal, (outcome, result) =>
        {
            if (outcome == Outcome.Done && RenewalResult.Decode(result).Ended is var ended)
            {
                world.Marks.Hit(ended.Count > 0 && ended.Count < renewal.Sessions.Count, EndedAlone);
                open.RemoveAll(ended.Contains);
            }
            Begin();
        });
    }
}
