using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>
/// Visits every state that single-decree Paxos can reach within a bound, and checks every <see cref="Invariant"/>. It runs the classes
/// that run in production. Messages arrive in any order, any number of times, or never. Timers fire and roles crash at any point, and a
/// crash keeps any prefix of the writes in progress.
/// </summary>
/// <remarks>
/// The search is breadth first, so it finds a shortest path to a violation. A crash and the restart are one move, because late messages
/// have the same effect as a long outage.
/// </remarks>
internal static class ExhaustiveCheck
{
    /// <exception cref="ArgumentException">The options are out of range.</exception>
    public static CheckResult Run(CheckOptions options, IProgress<CheckProgress>? progress = null)
    {
        options.Validate();
        try
        {
            return new DecreeSearch(options, progress, keepsDeadLetters: false).Run();
        }
        catch (DeadLetterRevivedException)
        {
            return new DecreeSearch(options, progress, keepsDeadLetters: true).Run();
        }
    }

    private sealed class DecreeSearch : Search, IVisitor
    {
        private readonly CheckOptions options;
        private readonly World world;
        private readonly Checks checks;
        private readonly Expansion expansion;
        private readonly int[] origins;
        private Move breaking;

        public DecreeSearch(CheckOptions options, IProgress<CheckProgress>? progress, bool keepsDeadLetters)
            : this(options, progress, new World(options, keepsDeadLetters))
        {
        }

        private DecreeSearch(CheckOptions options, IProgress<CheckProgress>? progress, World world)
            : base(world.Width, options.MaxStates, progress)
        {
            this.options = options;
            this.world = world;
            checks = new Checks(world.Facts);
            expansion = new Expansion(world, options.Crashes, this);
            origins = new int[options.Acceptors];
        }

        public CheckResult Run()
        {
            Visit(world.Initial());
            var violation = Broken is null ? null : Describe(Last, Broken);
            return new CheckResult(options, States.Count, Transitions, Depth, Elapsed, IsComplete, violation);
        }

        protected override void Expand(ReadOnlySpan<int> state) => expansion.Expand(state);

        public void Visit(ReadOnlySpan<int> before, Span<int> next, in Move move)
        {
            if (Broken is not null)
                return;
            Broken = move.Step.Broken ?? CheckAcknowledged(move.Step.Acknowledged, next);
            world.Settle(before, next, move.Step, origins);
            if (Reach(next))
                Broken ??= CheckState(next);
            if (Broken is not null)
                breaking = move;
        }

        // The step that tells the caller does not change the journals, so the state after it shows what was durable.
        private BrokenInvariant? CheckAcknowledged(ulong acknowledged, ReadOnlySpan<int> state) =>
            acknowledged == 0 ? null : checks.AcknowledgedIsDurable(acknowledged, world.Chosen(state));

        private BrokenInvariant? CheckState(ReadOnlySpan<int> state)
        {
            var chosen = world.Chosen(state);
            var said = world.Said(state);
            return checks.OneValueABallot(world.Accepted(state))
                ?? checks.ChosenStaysChosen(chosen, world.Asked(state))
                ?? checks.Agreement(said)
                ?? checks.Validity(said | world.Facts.ValuesOf(chosen), world.Proposed(state));
        }

        private Violation Describe(int last, BrokenInvariant what)
        {
            var moves = new Trace(world, options.Crashes).Find(States, last, breaking);
            return new Violation(what, moves.Count, new TraceScenario(world.Cast, moves).Write(what));
        }
    }
}
