using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>Runs a spec with each of its seeds, and explains the first failure.</summary>
internal sealed class SeedRunner(VirtualTimeOptions options, Func<Task> spec)
{
    private const string SeedVariable = "PAXOS_SEED";
    private const string FaultsVariable = "PAXOS_FAULTS";
    private const int MaxNotesAtOneTime = 10_000;

    private static int hasWarned;

    private readonly int? chosenSeed = ChosenSeed();
    private readonly List<RandomFault>? chosenFaults = ChosenFaults();
    private readonly Action<RunEvent>? tracer = Environment.GetEnvironmentVariable("PAXOS_TRACE") == "1" ? Print : null;

    // The test is on the stack only until the first await.
    private readonly MethodBase? test = new StackTrace().GetFrames().Select(frame => frame.GetMethod()).FirstOrDefault(IsTest);

    private (TimeSpan At, int Count) lastNotes;

    private ProgressLines Progress => field ??= new(options, test is null ? null : $"{test.DeclaringType!.Name}.{test.Name}");

    public async Task RunAsync()
    {
        var seeds = chosenSeed is { } chosen ? [chosen] : Enumerable.Range(options.FirstSeed, options.Seeds);
        var coverage = new Coverage();
        foreach (var seed in seeds)
        {
            var notes = new ConcurrentQueue<RunEvent>();
            lastNotes = default;
            var first = new RunOptions(seed, options.TimeLimit)
            {
                Observer = options.Output is null ? tracer : tracer + (next => KeepNote(notes, next)),
                TakesPoolQueue = options.TakesPoolQueue,
                Log = options.RepeatsFailedSeed && !Debugger.IsAttached ? new StepLog() : null,
            };
            var run = await RunAsync(first, "runs", chosenFaults, tracer).ConfigureAwait(false);
            if (run.Result.WhyNotRepeatable is not null && Interlocked.Exchange(ref hasWarned, 1) == 0)
                await Console.Error.WriteLineAsync(HowToRepeat(run.Result)).ConfigureAwait(false);
            if (run.Result.Failure is not null || seed == seeds.Last())
                notes.Select(EventChart.Describe).ToList().ForEach(line => options.Output!(line));
            if (run.Result.Failure is { } failure)
            {
                var message = $"Seed {seed} failed: {failure.Message}{await ExplainAsync(run, first).ConfigureAwait(false)}".TrimEnd();
                throw failure is SimulationException ? new SpecFailedException(message) : new SpecFailedException(message, failure);
            }
            coverage.Add(run);
        }
        Conclude(coverage);
    }

    private void Conclude(Coverage coverage)
    {
        if (coverage.Missing.Count > 0 && chosenSeed is null)
        {
            throw new SpecFailedException(
                $"The spec requires {string.Join(" and ", coverage.Missing)}, which none of its runs had. Use more seeds, a longer "
                + $"duration or other kinds of faults, and let the app work during the faults.\n{string.Join('\n', coverage.Lines)}");
        }
        if (options.Output is not null || coverage.HasExplored)
            coverage.Lines.ToList().ForEach(options.Output ?? Console.Error.WriteLine);
    }

    private async Task<SpecRun> RunAsync(
        RunOptions how, string activity, IReadOnlyList<RandomFault>? faults, Action<RunEvent>? onCall = null)
    {
        var run = new SpecRun { Given = faults, Tracer = onCall };
        await Progress.FollowAsync(run.RunAsync(how, spec), how.Seed, activity).ConfigureAwait(false);
        return run;
    }

    private async Task<string> ExplainAsync(SpecRun run, RunOptions first)
    {
        var result = run.Result;
        if (result.Failure is SimulationException { Escape: { } escape } escaped)
            return $"{SuspectCalls.Describe(escape, escaped.Actor ?? spec.Method.DeclaringType)}\n{HowToRepeat(result)}\n\n{result.Report}";
        if (first.Log is null || result.WhyNotRepeatable is not null || result.WasBlocked || result.HasStalled)
            return $"\n{HowToRepeat(result)}\n\n{result.Report}";
        var quiet = first with { Observer = null, Log = null };
        var difference = await FindDifferenceAsync(result, first.Log, quiet).ConfigureAwait(false);
        var shorter = difference is null && chosenSeed is null && chosenFaults is null
            ? await new Shrinker(run, options.MaxShrinkRuns, faults => RunAsync(quiet, "is shrunk", faults))
                .RunAsync().ConfigureAwait(false)
            : null;
        var command = shorter is null && difference is null && chosenSeed is null && chosenFaults is null
            ? $"\n  dotnet test -e {SeedVariable}={result.Seed}{Filter()}"
            : "";
        return $"\n{difference ?? HowToRepeat(result)}{command}\n\n{(shorter is null ? result.Report : Describe(shorter, run))}";
    }

    // Null: a second run is the same.
    private async Task<string?> FindDifferenceAsync(RunResult first, StepLog steps, RunOptions quiet)
    {
        var again = new StepLog();
        var second = (await RunAsync(quiet with { Log = again }, "is repeated", chosenFaults).ConfigureAwait(false)).Result;
        if (second.WasBlocked || (second.Trace == first.Trace && second.Failure is not null))
            return null;
        return $"This seed does not repeat its run. A second run {(second.Failure is null ? "passed" : "failed too")}. "
            + $"{steps.FirstDifferenceTo(again)}\nLikely sources, at or before that step: DateTime.UtcNow, Stopwatch, "
            + "Guid.NewGuid, new Random(), the hash codes of objects, real threads or I/O, and static or captured state of an earlier run."
            + SuspectCalls.Describe(Escape.ClockOrChance, spec.Method.DeclaringType);
    }

    private string Describe(SpecRun shorter, SpecRun full)
    {
        var message = shorter.Result.Failure!.Message;
        var (seed, faults) = ($"{SeedVariable}={shorter.Result.Seed}", $"{FaultsVariable}={RandomFault.Format(shorter.Faults)}");
        return $"The same failure needs {shorter.Faults.Count} of the {full.Faults.Count} random faults. "
            + "The rest of this report shows that shorter run. To repeat it:\n"
            + $"  {seed} {faults} dotnet test{Filter()}\n"
            + $"In PowerShell, or any other shell:\n  dotnet test -e {seed} -e {faults}{Filter()}\n"
            + (message == full.Result.Failure!.Message ? "" : $"Its message: {message}\n")
            + $"\n{shorter.Result.Report}";
    }

    private string Filter()
    {
        // An inherited test has the name of the derived class.
        var owner = test?.DeclaringType is { } type and not { IsAbstract: true, IsSealed: false } ? type.Name : "";
        return test is null ? "" : $" --filter {owner}.{test.Name}";
    }

    private string HowToRepeat(RunResult result) => result.WhyNotRepeatable is { } why
        ? $"Paxos.TestKit cannot control all tasks with this version of .NET or Akka.NET ({why}). The time is still virtual, but a seed "
            + "does not repeat its run. Update Paxos.TestKit."
        : $"To repeat this run, run the spec with the environment variable {SeedVariable}={result.Seed}"
            + (chosenFaults is null ? "." : $", and the same {FaultsVariable}.");

    // .NET calls a theory through a dynamic method from its second row on. Such a method has no type, and cannot list its attributes.
    private static bool IsTest(MethodBase? method) => method?.DeclaringType is not null && method.CustomAttributes.Any(attribute =>
        attribute.AttributeType.Name is "FactAttribute" or "TheoryAttribute" or "TestAttribute" or "TestMethodAttribute");

    // An endless loop that logs must not fill the memory.
    private void KeepNote(ConcurrentQueue<RunEvent> notes, RunEvent next)
    {
        if (next.To is not null)
            return;
        lastNotes = (next.At, lastNotes.At == next.At ? lastNotes.Count + 1 : 1);
        if (lastNotes.Count <= MaxNotesAtOneTime)
            notes.Enqueue(next);
        else if (lastNotes.Count == MaxNotesAtOneTime + 1)
            notes.Enqueue(new RunEvent(next.At, next.From, null, "the other lines of this instant are left out"));
    }

    private static void Print(RunEvent next) => Console.WriteLine(EventChart.Describe(next));

    private static int? ChosenSeed() => Environment.GetEnvironmentVariable(SeedVariable) switch
    {
        null or "" => null,
        var text when int.TryParse(text, CultureInfo.InvariantCulture, out var seed) => seed,
        var text => throw new ArgumentException($"The environment variable {SeedVariable} is '{text}', but must be a whole number."),
    };

    private static List<RandomFault>? ChosenFaults() => Environment.GetEnvironmentVariable(FaultsVariable) is { Length: > 0 } text
        ? RandomFault.Parse(text) ?? throw new ArgumentException(
            $"The environment variable {FaultsVariable} is '{text}'. Copy its value from the report of a failed spec, or unset it.")
        : null;
}
