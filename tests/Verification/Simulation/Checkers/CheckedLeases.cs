using Paxos.Protocol;
using Paxos.Protocol.Leases;
using Paxos.Protocol.Log;

namespace Paxos.Verification.Simulation;

/// <summary>The state machine of the leases. It reports each change of a holder to the checker.</summary>
internal sealed class CheckedLeases(LeaseChecker checker) : IStateMachine
{
    /// <summary>The first byte of each command.</summary>
    public const byte Mark = 0xFE;

    private readonly LeaseMachine leases = new();

    public ulong DueMs => leases.DueMs;

    public static Value Encode(LeaseCommand command) => SideBySide.Encode(Mark, command.Encode().Bytes.Span);

    public void Apply(in Context context, Value command, IOutput output) =>
        leases.Apply(context, command, new Watched(checker, context.Index, LeaseCommand.Decode(command), output));

    public void OnTime(in Context context, IOutput output) =>
        leases.OnTime(context, new Watched(checker, context.Index, command: null, output));

    public Value Query(Value question) => leases.Query(question);

    public ISnapshotView Freeze() => leases.Freeze();

    public void Restore(Stream snapshot) => leases.Restore(snapshot);

    /// <param name="command">Null: a deadline has passed.</param>
    private sealed class Watched(LeaseChecker checker, ulong index, LeaseCommand? command, IOutput output) : IOutput
    {
        private static readonly string Topics = LeaseMachine.TopicOf("");

        public void Result(Value result)
        {
            checker.Answered(command!, result, index);
            output.Result(result);
        }

        public void Notify(string topic, Value notification)
        {
            if (topic.StartsWith(Topics, StringComparison.Ordinal))
                checker.Changed(topic[Topics.Length..], LeaseState.Decode(notification), index, hasExpired: command is null);
            output.Notify(topic, notification);
        }
    }
}
