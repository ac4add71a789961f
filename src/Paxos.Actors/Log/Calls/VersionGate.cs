using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Protocol;

namespace Paxos.Actors.Log;

/// <summary>
/// Keeps a command out of the log until this node has applied the version that the command needs. The command then gets a later slot than
/// that version. Replicas cannot check this themselves, because older code would apply the command anyway. A command that uses an addition
/// without a version waits here too, until the members have agreed on it. So does a command that needs newer log rules.
/// </summary>
internal sealed class VersionGate(NodeContext node, LogGroup log)
{
    private readonly List<Waiting> waiting = [];
    private long waitingBytes;

    /// <summary>The longest wait. A version that all members support comes into force within a few heartbeats.</summary>
    public TimeSpan Patience { get; } =
        TimeSpan.FromTicks(Math.Min(node.Settings.SilentAfter.Ticks, node.Settings.OperationTimeout.Ticks / 2));

    /// <summary>False if the state machine has no versions and no additions.</summary>
    public bool IsNeeded => log.VersionOf is not null || log.Shapes?.HasAdditions == true;

    public bool IsEmpty => waiting.Count == 0;

    private VersionObstacles Obstacles => new(log, node.Self.Id, node.Board.Hearing);

    public bool LacksRules(object call) => RulesOf(call) > log.Board.Rules;

    /// <summary>Returns true if the call may go on at once. Otherwise it waits, or has failed.</summary>
    public bool Admits(object call, Value command, Completion done)
    {
        int version;
        string? addition;
        try
        {
            version = log.VersionOf?.Invoke(command) ?? 0;
            addition = version <= log.Board.Version ? log.Shapes?.AdditionIn(command, version) : null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            done.Fail(new ArgumentException($"VersionOf has failed for this command, or its JSON is invalid: {e.Message}", e));
            return false;
        }
        if (version <= log.Board.Version && addition is null && !LacksRules(call))
            return true;
        var limits = node.Settings.Log.Clients;
        var isHopeless = RulesOf(call) > 0 ? RulesOf(call) > node.NewestRules : Obstacles.Certain(version).Any();
        if (isHopeless || waiting.Count >= limits.MaxPending || waitingBytes >= limits.MaxPendingBytes)
        {
            done.Fail(Refusal(call, version, addition));
            return false;
        }
        waiting.Add(new Waiting(call, done, version, addition, command.Bytes.Length, node.Platform.NowMs));
        waitingBytes += command.Bytes.Length;
        return false;
    }

    /// <summary>Returns the calls whose version is in force, in order, and fails those that have waited for too long.</summary>
    public List<object> Release()
    {
        var (inForce, overdueMs) = (log.Board.Version, node.Platform.NowMs - (long)Patience.TotalMilliseconds);
        var released = new List<object>();
        var hasAdditions = log.Shapes?.HasAdditions == true;
        foreach (var each in waiting.Where(Ends))
        {
            waitingBytes -= each.Bytes;
            if (MayGo(each))
                released.Add(each.Call);
            else
                each.Done.Fail(Refusal(each.Call, each.Version, each.Addition));
        }
        waiting.RemoveAll(Ends);
        if (waiting.Exists(each => each.Addition is not null))
            log.Shapes!.Want();
        return released;

        bool MayGo(Waiting each) => each.Version <= inForce && (each.Addition is null || !hasAdditions) && !LacksRules(each.Call);

        bool Ends(Waiting each) => MayGo(each) || each.SinceMs <= overdueMs;
    }

    public void Close()
    {
        foreach (var each in waiting)
            each.Done.Fail(new NotAppliedException(NotAppliedReason.NoQuorum, "The node stopped before it sent the command."));
    }

    private static ulong RulesOf(object call) => (call as LogCommand)?.NeededRules ?? 0;

    private NotAppliedException Refusal(object call, int version, string? addition) => RulesOf(call) == 0
        ? Refusal(version, addition)
        : new(
            NotAppliedReason.Forming,
            $"The call needs log rules {RulesOf(call)}, which are not in force on this member yet. They begin when all members are up and "
            + "run this release, unless paxos.log.newest-rules holds them back. Nothing was proposed.");

    private NotAppliedException Refusal(int version, string? addition) => addition is null ? Refusal(version) : new(
        NotAppliedReason.Forming,
        $"The command {addition}, which an earlier release of the state machine '{log.Group}' would misread. That works once all members "
        + "are up, run this release, and have written it to their file 'shapes', but "
        + $"{log.Shapes!.Obstacles(log, node.Self.Id, node.Board.Hearing).FirstOrDefault("this node has not done so yet")}. "
        + "Nothing was applied.");

    private NotAppliedException Refusal(int version) => new(
        NotAppliedReason.Forming,
        $"The command needs version {version} of the state machine '{log.Group}', but version {log.Board.Version} is in force"
        + (Obstacles.All(version).ToList() is [_, ..] causes ? $", because {string.Join(", and ", causes)}." : " on this node so far.")
        + " Nothing was applied.");

    private sealed record Waiting(object Call, Completion Done, int Version, string? Addition, int Bytes, long SinceMs);
}
