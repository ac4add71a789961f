using Akka.Actor;
using Akka.Persistence;
using Paxos.Actors.Decisions;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>
/// The proposer of a node, a persistent actor. For each attempt at a decision it runs a <see cref="Proposer"/>, which sends Prepare and
/// Accept, and counts the majority with a <see cref="Quorum"/>.
/// </summary>
/// <remarks>
/// <para>Takes: a <see cref="Call"/> from this node, the acceptors' Promise, Accepted, Nack, Report and Retired, and any Chosen.</para>
/// <para>Writes: <see cref="RoundsReserved"/>, once for each block of rounds. A crash loses the calls, but not the rounds.</para>
/// <para>Invariant: no ballot is used twice, because a Prepare leaves only when the reservation of its round is durable.</para>
/// </remarks>
internal sealed class ProposerActor : JournaledActor
{
    private readonly GroupContext group;
    private readonly Rounds rounds;
    private readonly JournalCompaction compaction;
    private readonly Attempts attempts = new();
    private readonly Effects effects = new();
    private readonly Outbox outbox = new();

    public ProposerActor(GroupContext group)
        : base(group.Node, group.PersistenceId(RoleNames.Proposer))
    {
        this.group = group;
        rounds = new Rounds(Node.Settings.RoundsABlock);
        compaction = new JournalCompaction(this);
    }

    public static Props Props(GroupContext group) => JournaledProps.Create(() => new ProposerActor(group));

    protected override void Recover(Event @event)
    {
        if (@event is RoundsReserved reserved)
            rounds.Recover(reserved);
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case Call call:
                OnCall(call);
                break;
            case Delivery reply:
                OnReply(reply);
                break;
            case RetryDue { Attempt: { HasCallers: true } attempt }:
                Retry(attempt);
                break;
            case RetryNow:
                Array.ForEach(attempts.All(), Retry);
                Sender.Tell(message);
                break;
            case CallWithdrawn withdrawn:
                if (attempts.Withdraw(withdrawn.Id, group.Configuration) is { HasCallers: false } abandoned)
                    Timers.Cancel(abandoned);
                break;
            case ConfigurationInForce next:
                foreach (var attempt in attempts.All())
                {
                    attempt.Proposer.Move(next.Configuration, effects);
                    CarryOut(attempt);
                }
                break;
            case DeleteMessagesSuccess or DeleteMessagesFailure:
                compaction.OnDeletionEnded(message);
                break;
        }
    }

    private void OnCall(Call call)
    {
        if (attempts.TryJoin(call, Sender))
            return;
        var proposer = new Proposer(Node.Self.Id, group.Configuration, rounds, Node.Settings.Retry);
        var attempt = attempts.Begin(call, Sender, proposer);
        if (call.Request is Decision.Decide decide)
            proposer.Propose(Value.FromUtf8(decide.Value), effects);
        else
            proposer.Read(effects);
        CarryOut(attempt);
    }

    private void OnReply(Delivery reply)
    {
        if (reply.Message is Nack nack)
            Proposer.LiftRounds(rounds, nack, group.Configuration);
        foreach (var attempt in attempts.Of(reply.Name))
        {
            attempt.Proposer.On(reply.From, reply.Message, effects);
            CarryOut(attempt);
        }
    }

    private void Retry(Attempt attempt)
    {
        attempt.Proposer.OnRetry(effects);
        CarryOut(attempt);
    }

    // The outbox begins each write at once, and holds the messages behind it until OnDurable.
    private void CarryOut(Attempt attempt)
    {
        outbox.Add(effects, attempt.Host ??= new AttemptHost(this, attempt));
        effects.Clear();
    }

    private void OnDurable(Event reservation)
    {
        outbox.Persisted();
        compaction.KeepLastEvent();
    }

    private void OnOutcome(Attempt attempt, Effect.Told outcome)
    {
        // The learner gets the value first, because the caller's next read may overtake the Chosen that this node sends to itself.
        if (outcome is Effect.Chosen chosen)
            Node.Board.Decisions.Known?.Offer(new ChosenRow(attempt.Name, chosen.Value));
        attempts.Answer(attempt, outcome);
    }

    private sealed record RetryDue(Attempt Attempt) : INoSerializationVerificationNeeded;

    /// <summary>Performs the effects of one attempt.</summary>
    private sealed class AttemptHost(ProposerActor actor, Attempt attempt) : IHost
    {
        public void Persist(Event @event) => actor.Write(@event, actor.OnDurable);

        public void Send(NodeId to, Message message) => actor.group.Send(to, attempt.Name, message);

        public void StartTimer(Protocol.Timer timer, TimeSpan min, TimeSpan max) =>
            actor.Timers.StartSingleTimer(attempt, new RetryDue(attempt), actor.Node.Draw(min, max));

        public void StopTimer(Protocol.Timer timer) => actor.Timers.Cancel(attempt);

        public void Tell(Effect.Told told) => actor.OnOutcome(attempt, told);
    }
}
