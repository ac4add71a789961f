using Paxos.Actors.ClientWire;
using Paxos.Actors.State;
using Paxos.Actors.StateMachines;
using Fitness = Paxos.Actors.Wire.Proto.Fitness;

namespace Paxos.Actors.Reception;

/// <summary>Judges how this member would treat a client's call. A wrong verdict can delay a call, but cannot change its result.</summary>
/// <param name="users">The group with the users, which every call needs. Null: the cluster has none.</param>
internal sealed class MemberFitness(
    StatusBoard board, IReadOnlyList<LogGroup> registers, IReadOnlyDictionary<string, HostedMachine> machines, LogGroup? users)
{
    // Far less than readiness allows, because a client that moves loses little.
    private const int MaxLagMs = 500;

    private static readonly TimeSpan CacheTime = TimeSpan.FromMilliseconds(20);

    private (Fitness Fitness, long At)? ofRegisters;

    public static Fitness Of(LogGroup group, StatusBoard board)
    {
        var (state, readiness) = (group.State, group.Board.Readiness);
        if (state.RefusalOf(isWrite: false) is not null)
            return Fitness.Refuses;
        // A node may know the leader only from the reports of other nodes.
        var reachesLeader = state.Leader != default && (state.Leader == board.Self || board.Hearing.Hears(state.Leader));
        var keepsUp = readiness.HasRestored && readiness.LagMs() <= MaxLagMs && board.WhyNotReady(group.Board) is null;
        return reachesLeader && keepsUp ? Fitness.Serves : Fitness.Delays;
    }

    public Fitness Of(string service, bool hearsQuorum)
    {
        var own = service switch
        {
            Services.Registers => OfRegisters(),
            Services.Decisions => board.WhyDecisionsNotReady is null ? Fitness.Serves : Fitness.Delays,
            _ => machines.TryGetValue(service, out var machine) ? Of(machine.Group, board) : Fitness.Lacks,
        };
        var delaysAll = !hearsQuorum || (users is not null && Of(users, board) != Fitness.Serves);
        return own == Fitness.Serves && delaysAll ? Fitness.Delays : own;
    }

    // A client does not know which group has a key. The result is cached, because there may be many groups and many clients.
    private Fitness OfRegisters()
    {
        if (ofRegisters is not { } last || board.Time.GetElapsedTime(last.At) > CacheTime)
            ofRegisters = (registers.Max(group => Of(group, board)), board.Time.GetTimestamp());
        return ofRegisters.Value.Fitness;
    }
}
