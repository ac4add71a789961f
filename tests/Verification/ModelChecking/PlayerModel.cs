using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Verification.ModelChecking;

/// <summary>
/// Makes the steps of a proposer or a learner. The methods return no step if nothing happens, or if the step is out of bounds.
/// </summary>
internal abstract class PlayerModel(Player player, Letters letters, Facts facts) : RoleModel(letters, facts)
{
    // A constant delay. Otherwise the check would have more states that differ only in the delay.
    protected static readonly RetryDelays Delays = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1));

    public Player Player { get; } = player;

    public abstract Shell Initial { get; }

    public abstract Step[] Begin(Shell shell, bool late);

    public abstract Step[] Retry(Shell shell);

    public abstract Step[] Receive(Shell shell, NodeId from, Message message);

    public ulong Proposed(Shell shell) => Player.Call == Call.Propose && Past(shell).Begun > 0 ? Facts.Bit(Player.Wish) : 0;

    protected static PlayerHistory Past(Shell shell) => (PlayerHistory)shell.History;

    protected override IEnumerable<Send> Address(NodeId to, Message message) => Letters.FromPlayer(Player, to, message);
}

internal sealed class ProposerModel(Player player, Cast cast, int maxRounds, Letters letters, Facts facts)
    : PlayerModel(player, letters, facts)
{
    public override Shell Initial { get; } =
        new(Bytes(new Rounds().Write), Bytes(new Rounds().Write), null, new PlayerHistory(0, 0, false, false, false, false));

    public override Step[] Begin(Shell shell, bool late)
    {
        var past = Past(shell);
        if (past.IsBusy || past.IsAnswered)
            return [];
        return Act(shell, past with { IsBusy = true, IsLate = late && Player.Call == Call.Read }, (proposer, effects) =>
        {
            if (Player.Call == Call.Read)
                proposer.Read(effects);
            else
                proposer.Propose(Player.Wish, effects);
        });
    }

    public override Step[] Retry(Shell shell) => Past(shell) is { IsBusy: true, TimerRuns: true } past
        ? Act(shell, past with { TimerRuns = false }, (proposer, effects) => proposer.OnRetry(effects))
        : [];

    public override Step[] Receive(Shell shell, NodeId from, Message message)
    {
        var past = Past(shell);
        // A nack can only lead to another round, and there is none after the last.
        if (!past.IsBusy || (message is Nack && past.Begun == maxRounds))
            return [];
        return Act(shell, past, (proposer, effects) => proposer.On(from, message, effects));
    }

    private Step[] Act(Shell shell, PlayerHistory past, Action<Proposer, Effects> act)
    {
        var rounds = new Rounds();
        var reader = new CanonicalReader(shell.Live);
        rounds.Read(ref reader);
        var proposer = new Proposer(Player.Place.Node, cast.Configuration, rounds, Delays);
        if (Past(shell).IsBusy)
            proposer.Read(ref reader);
        var before = proposer.Ballot;
        var effects = new Effects();
        act(proposer, effects);

        var broken = Checks.Linearizable(Player, past, effects);
        if (proposer.Ballot != before)
        {
            if (past.Begun == maxRounds)
                return [];
            past = past with { Begun = past.Begun + 1 };
            broken ??= Checks.BallotsAreNotReused(proposer.Ballot, (past.Issued & Facts.Bit(proposer.Ballot)) != 0);
        }
        foreach (var effect in effects)
        {
            past = effect switch
            {
                Effect.StartTimer => past with { TimerRuns = true },
                Effect.StopTimer => past with { TimerRuns = false },
                Effect.Chosen or Effect.Undecided => past with { IsBusy = false, IsAnswered = true, IsLate = false },
                _ => past,
            };
        }
        // The host drops a proposer after its answer.
        var live = past.IsBusy ? Bytes(writer => { rounds.Write(writer); proposer.Write(writer); }) : Bytes(rounds.Write);
        return CarryOut(shell, live, past, effects, broken);
    }

    protected override byte[] Recover(byte[] journal, Event @event)
    {
        var rounds = new Rounds();
        var reader = new CanonicalReader(journal);
        rounds.Read(ref reader);
        rounds.Recover((RoundsReserved)@event);
        return Bytes(rounds.Write);
    }

    protected override History Remember(History history, Message left)
    {
        var past = (PlayerHistory)history;
        return left switch
        {
            Prepare m => past with { Issued = past.Issued | Facts.Bit(m.Ballot) },
            Query m => past with { Issued = past.Issued | Facts.Bit(m.Ballot) },
            _ => past,
        };
    }

    // A caller without an answer may call again after the crash.
    protected override History Restarted(History history) =>
        ((PlayerHistory)history) with { IsBusy = false, IsLate = false, TimerRuns = false };
}

internal sealed class LearnerModel(Player player, Cast cast, Letters letters, Facts facts) : PlayerModel(player, letters, facts)
{
    public override Shell Initial => new(New(), New(), null, new PlayerHistory(0, 0, false, false, false, false));

    public override Step[] Begin(Shell shell, bool late) => Act(shell, (learner, effects) => learner.Ask(effects));

    public override Step[] Retry(Shell shell) => [];

    public override Step[] Receive(Shell shell, NodeId from, Message message) =>
        Act(shell, (learner, effects) => learner.On(from, message, effects));

    private Step[] Act(Shell shell, Action<Learner, Effects> act)
    {
        var learner = From(shell.Live);
        var effects = new Effects();
        act(learner, effects);
        return CarryOut(shell, Bytes(learner.Write), shell.History, effects, null);
    }

    protected override byte[] Recover(byte[] journal, Event @event)
    {
        var learner = From(journal);
        learner.Recover(@event);
        return Bytes(learner.Write);
    }

    private byte[] New() => Bytes(new Learner(Player.Place.Node, cast.Configuration, Delays).Write);

    private Learner From(byte[] bytes)
    {
        var learner = new Learner(Player.Place.Node, cast.Configuration, Delays);
        var reader = new CanonicalReader(bytes);
        learner.Read(ref reader);
        return learner;
    }
}
