using Paxos.Protocol.SingleDecree;

namespace Paxos.TestKit.Checking.Moves;

/// <summary>
/// Visits every state that decisions can reach within a bound while their voters change, and checks the invariants across all epochs. It
/// runs the classes that run in production. Messages and new configurations arrive in any order, and nodes crash at any point.
/// </summary>
public static class MoveCheck
{
    /// <exception cref="ArgumentException">The options are out of range.</exception>
    public static MoveCheckResult Run(MoveCheckOptions options, IProgress<CheckProgress>? progress = null)
    {
        options.Validate();
        return new MoveSearch(options, progress).Run();
    }

    private readonly record struct Step(int Place, int Letter, MoveStep Result);

    private sealed class MoveSearch : DescribedSearch<Step>
    {
        private readonly MoveCheckOptions options;
        private readonly MoveCast cast;
        private readonly MoveFacts facts;
        private readonly MoveModel model;
        private readonly LetterSets sets = new();
        private readonly int count;
        private readonly int[] next;
        private int opened;

        public MoveSearch(MoveCheckOptions options, IProgress<CheckProgress>? progress)
            : base(Width(new MoveCast(options)), options.MaxStates, progress)
        {
            this.options = options;
            cast = new MoveCast(options);
            facts = new MoveFacts(cast);
            model = new MoveModel(cast, facts);
            count = cast.Nodes.Length;
            next = new int[Width(cast)];
        }

        private int Facts => 2 * count;

        private int Crashes => 2 * count + 1;

        // Two numbers for each node: its state and the letters to it. Then the facts, and the number of crashes.
        private static int Width(MoveCast cast) => 2 * cast.Nodes.Length + 2;

        public MoveCheckResult Run()
        {
            Begin();
            Visit(next);
            return new MoveCheckResult(options, States.Count, Transitions, Depth, opened, Elapsed, IsComplete, Violation());
        }

        protected override BrokenInvariant? Judge(ReadOnlySpan<int> state) => facts.Judge(state[Facts]);

        private void Begin()
        {
            for (var place = 0; place < count; place++)
            {
                next[place] = model.Newborn(place, out var sent);
                foreach (var letter in sent)
                    Post(letter);
                if (cast.Reads(place))
                    Post(model.Id(new MoveLetter(default, place, new BeginRead())));
                for (var epoch = 2; epoch <= cast.Configurations.Length; epoch++)
                    Post(model.Id(new MoveLetter(default, place, new InForce(epoch))));
            }
        }

        private void Post(int letter)
        {
            var to = model.LetterOf(letter).To;
            next[count + to] = sets.Add(next[count + to], letter);
        }

        protected override void Expand(ReadOnlySpan<int> state)
        {
            if (!IsDescribing && facts.IsOpen(state[Facts]))
                opened++;
            var isChosen = facts.IsChosen(state[Facts]);
            for (var place = 0; place < count; place++)
            {
                foreach (var letter in sets[state[count + place]])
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
            state.CopyTo(next);
            next[step.Place] = step.Result.After;
            if (step.Result.IsCrash)
                next[Crashes]++;
            foreach (var fact in step.Result.Facts)
                next[Facts] = facts.Add(next[Facts], fact);
            foreach (var sent in step.Result.Letters)
                Post(sent);
            Forget();
            Reach(next, step.Result.Broken, step);
        }

        private void Forget()
        {
            var mayCrash = next[Crashes] < options.Crashes;
            for (var place = 0; place < count; place++)
            {
                foreach (var letter in sets[next[count + place]])
                {
                    if (IsDead(place, letter, mayCrash))
                        next[count + place] = sets.Remove(next[count + place], letter);
                }
            }
        }

        private bool IsDead(int place, int letter, bool mayCrash)
        {
            var (from, _, message) = model.LetterOf(letter);
            return model.IsDead(next[place], letter, mayCrash)
                || (message is Copy && model.IsOutdated(next[cast.Nodes.IndexOf(from)], message));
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
