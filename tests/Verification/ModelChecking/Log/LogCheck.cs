using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>
/// Visits every state that a log protocol can reach within a bound, and checks every <see cref="Invariant"/> in each. It runs the classes
/// that run in production. Messages arrive in any order, any number of times, or never. Nodes crash at any point, and each role keeps any
/// prefix of its writes in progress.
/// </summary>
/// <remarks>
/// Retries need no timer, because a message that was sent may arrive again. Between two moves, a learner forgets which nodes it has asked.
/// If it is told that entries are missing, it immediately asks the node that has them.
/// </remarks>
internal static class LogCheck
{
    /// <exception cref="ArgumentException">The options are out of range.</exception>
    public static LogCheckResult Run(LogCheckOptions options, IProgress<CheckProgress>? progress = null)
    {
        options.Validate();
        return new LogSearch(options, progress).Run();
    }

    private readonly record struct Step(int Place, LogMove Move, int Letter, LogStep Result);

    private sealed class LogSearch : NetworkSearch<Step>
    {
        private const int Reader = 2;

        private readonly LogCheckOptions options;
        private readonly LogCast cast;
        private readonly LogFacts facts;
        private readonly LogNodeModel model;

        public LogSearch(LogCheckOptions options, IProgress<CheckProgress>? progress)
            : base(new LogCast(options).Nodes.Length, options.MaxStates, progress)
        {
            this.options = options;
            cast = new LogCast(options);
            facts = new LogFacts(cast.Genesis, options.Slots, options.HasFirstRules);
            model = new LogNodeModel(cast, facts);
        }

        public LogCheckResult Run()
        {
            LogStep[] starts = [.. Enumerable.Range(0, Nodes).Select(model.Start)];
            for (var place = 0; place < Nodes; place++)
                Next[place] = starts[place].After;
            foreach (var start in starts)
                Add(start);
            Visit(Next);
            return new LogCheckResult(options, States.Count, Transitions, Depth, Elapsed, IsComplete, Violation());
        }

        protected override BrokenInvariant? Judge(ReadOnlySpan<int> state) => facts.Judge(state[Facts]);

        protected override void Expand(ReadOnlySpan<int> state)
        {
            for (var place = 0; place < Nodes; place++)
            {
                foreach (var letter in MessagesTo(place, state))
                {
                    if (!IsUnchangedBy(state[place], letter))
                        Act(state, place, LogMove.Deliver, letter);
                }
                var node = model[state[place]];
                if (cast.MayStand(place) && node.Stood < options.Ballots && !AwaitsChange(node))
                    Act(state, place, LogMove.Stand, -1);
                // A read that begins earlier is part of a check with fewer slots.
                if (options.Reads > 0 && place == Reader && !node.HasRead && facts.LearnedThrough(state[Facts]) == (ulong)options.Slots)
                    Act(state, place, LogMove.Read, -1);
                if (node.IsDoomed || MayCrash(state))
                    Act(state, place, LogMove.Crash, -1);
                if (node.Snapshots < options.Snapshots && node.Applied.Count > 0)
                {
                    Act(state, place, LogMove.Snapshot, -1);
                    Act(state, place, LogMove.Trim, -1);
                }
            }
        }

        // Elections that race with the change are left to the checks without a read, because both together have too many states.
        private bool AwaitsChange(LogNode node) =>
            options is { Reads: > 0, Reconfigurations: > 0 } && node.Place > 0 && node.Applied.Count < options.Slots - 1;

        private bool MayCrash(ReadOnlySpan<int> state) => state[Crashes] < options.Crashes;

        private void Act(ReadOnlySpan<int> state, int place, LogMove move, int letter)
        {
            var node = model[state[place]];
            var steps = model.Do(state[place], move, letter);
            for (var i = 0; i < steps.Length && (i == 0 || MayCrash(state)); i++)
            {
                var isCrash = i > 0 || (move == LogMove.Crash && !node.IsDoomed);
                Visit(state, new Step(place, move, letter, steps[i]), isCrash);
            }
        }

        private void Visit(ReadOnlySpan<int> state, Step step, bool isCrash)
        {
            var (place, result) = (step.Place, step.Result);
            BeginNext(state, place, result.After, isCrash);
            if (result.After != state[place])
                RemoveDeadMessages(place);
            if (step.Move == LogMove.Read)
            {
                var began = new Fact(FactKind.ReadBegan, default, facts.LearnedThrough(state[Facts]), default, default);
                Next[Facts] = facts.Add(Next[Facts], facts.Id(began));
            }
            Add(result);
            foreach (var letter in MessagesTo(place, Next))
                AnswerAtOnce(place, letter);
            var isReused = result.Issued >= 0 && facts.Contains(state[Facts], result.Issued);
            var broken = result.Broken;
            if (broken is null && isReused)
                broken = new(Invariant.BallotsAreNotReused, $"{facts[result.Issued].Ballot} was issued before");
            Reach(Next, broken, step);
        }

        // Adds the letters and facts of a step to the next state.
        private void Add(LogStep step)
        {
            foreach (var fact in step.Facts)
                Next[Facts] = facts.Add(Next[Facts], fact);
            foreach (var letter in step.Letters)
            {
                var to = model.LetterOf(letter).To;
                if (!IsDead(to, letter) && AddMessage(to, letter))
                    AnswerAtOnce(to, letter);
            }
        }

        // A delivery that does not change the receiver can only add letters. Letters may stay in the network for ever, so a state with more
        // letters can do all that the state with fewer letters can do. So the check needs only the state after such a delivery.
        private void AnswerAtOnce(int place, int letter)
        {
            if (IsUnchangedBy(Next[place], letter))
                Add(model.Do(Next[place], LogMove.Deliver, letter)[0]);
        }

        private bool IsUnchangedBy(int node, int letter) =>
            model.Do(node, LogMove.Deliver, letter) is [{ Broken: null } only] && only.After == node;

        protected override bool IsDead(int place, int message) => model.IsDead(Next[place], message);

        protected override string Describe(Step step)
        {
            var (place, move, letter, result) = step;
            var who = cast.Nodes[place];
            var text = move == LogMove.Deliver
                ? $"{cast.Nodes[model.LetterOf(letter).From]} -> {who}: {model.LetterOf(letter).Message}"
                : $"{who}: {move.ToString().ToLowerInvariant()}";
            if (result.Lost is { } lost)
                text += $"; a crash to come loses {lost}";
            var news = result.Facts.Select(fact => facts[fact]).Where(fact => fact.Kind is FactKind.Accepted or FactKind.Learned)
                .Select(fact => $"{fact.Kind} {fact.Slot}: {fact.Ballot} {fact.Entry}");
            return $"{text}   [{string.Join("; ", news)}]";
        }
    }
}
