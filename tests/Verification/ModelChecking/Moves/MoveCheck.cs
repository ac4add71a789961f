using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>
/// Visits every state that decisions can reach within a bound while their voters change, and checks the invariants across all epochs. It
/// runs the classes that run in production. Messages and new configurations arrive in any order, and nodes crash at any point.
/// </summary>
internal static class MoveCheck
{
    /// <exception cref="ArgumentException">The options are out of range.</exception>
    public static MoveCheckResult Run(MoveCheckOptions options, IProgress<CheckProgress>? progress = null)
    {
        options.Validate();
        return new MoveSearch(options, progress).Run();
    }

    private readonly record struct Step(int Place, int Letter, MoveStep Result);

    private sealed class MoveSearch : NetworkSearch<Step>
    {
        private readonly MoveCheckOptions options;
        private readonly MoveCast cast;
        private readonly MoveFacts facts;
        private readonly MoveModel model;
        private int opened;

        public MoveSearch(MoveCheckOptions options, IProgress<CheckProgress>? progress)
            : base(new MoveCast(options).Nodes.Length, options.MaxStates, progress)
        {
            this.options = options;
            cast = new MoveCast(options);
            facts = new MoveFacts(cast);
            model = new MoveModel(cast, facts);
        }

        public MoveCheckResult Run()
        {
            Begin();
            Visit(Next);
            return new MoveCheckResult(options, States.Count, Transitions, Depth, opened, Elapsed, IsComplete, Violation());
        }

        protected override BrokenInvariant? Judge(ReadOnlySpan<int> state) => facts.Judge(state[Facts]);

        private void Begin()
        {
            for (var place = 0; place < Nodes; place++)
            {
                Next[place] = model.Newborn(place, out var sent);
                foreach (var letter in sent)
                    Post(letter);
                if (cast.Reads(place))
                    Post(model.Id(new MoveLetter(default, place, new BeginRead())));
                for (var epoch = 2; epoch <= cast.Configurations.Length; epoch++)
                    Post(model.Id(new MoveLetter(default, place, new EpochInForce(epoch))));
            }
        }

        private void Post(int letter) => AddMessage(model.LetterOf(letter).To, letter);

        protected override void Expand(ReadOnlySpan<int> state)
        {
            if (!IsDescribing && facts.IsOpen(state[Facts]))
                opened++;
            var isChosen = facts.IsChosen(state[Facts]);
            for (var place = 0; place < Nodes; place++)
            {
                foreach (var letter in MessagesTo(place, state))
                {
                    foreach (var step in model.Do(state[place], letter, isChosen))
                    {
                        if (step.IsCrash && state[Crashes] >= options.Crashes)
                            break;
                        Visit(state, new Step(place, letter, step));
                    }
                }
            }
        }

        private void Visit(ReadOnlySpan<int> state, Step step)
        {
            BeginNext(state, step.Place, step.Result.After, step.Result.IsCrash);
            foreach (var fact in step.Result.Facts)
                Next[Facts] = facts.Add(Next[Facts], fact);
            foreach (var sent in step.Result.Letters)
                Post(sent);
            for (var place = 0; place < Nodes; place++)
                RemoveDeadMessages(place);
            Reach(Next, step.Result.Broken, step);
        }

        protected override bool IsDead(int place, int message)
        {
            var (from, _, content) = model.LetterOf(message);
            return model.IsDead(Next[place], message, mayCrash: Next[Crashes] < options.Crashes)
                || (content is Copy && model.IsOutdated(Next[cast.Nodes.IndexOf(from)], content));
        }

        protected override string Describe(Step step)
        {
            var (place, letter, result) = step;
            var (from, _, message) = model.LetterOf(letter);
            var news = result.Facts.Select(fact => facts[fact]).Where(fact => fact.Kind != MoveFactKind.Proposed)
                .Select(fact => fact.Kind == MoveFactKind.Opened ? $"opened {fact.Epoch}" : $"{fact.Kind} {fact.Proposal}");
            return $"{(from == default ? "" : $"{from} -> ")}{cast.Nodes[place]}: {message}{(result.IsCrash ? ", and crashes" : "")}   [{string.Join("; ", news)}]";
        }
    }
}
