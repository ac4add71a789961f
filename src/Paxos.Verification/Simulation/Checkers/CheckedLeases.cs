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
        leases.Apply(context, command, new Watched(checker, context.Index, hasExpired: false, output));

    public void OnTime(in Context context, IOutput output) =>
        leases.OnTime(context, new Watched(checker, context.Index, hasExpired: true, output));

    public Value Query(Value question) => leases.Query(question);

    public ISnapshotView Freeze() => leases.Freeze();

    public void Restore(Stream snapshot) => leases.Restore(snapshot);

    private sealed class Watched(LeaseChecker checker, ulong index, bool hasExpired, IOutput output) : IOutput
    {
        private static readonly string Topics = LeaseMachine.TopicOf("");

        public void Result(Value result) => output.Result(result);

        public void Notify(string topic, Value notification)
        {
            if (topic.StartsWith(Topics, StringComparison.Ordinal))
                checker.Changed(topic[Topics.Length..], LeaseState.Decode(notification), index, hasExpired);
            output.Notify(topic, notification);
        }
    }
}
