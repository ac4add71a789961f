using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>Draws the <see cref="ApiFaults"/>. Each begins at the call or the change that it affects, so it also hits a rare one.</summary>
internal sealed class DrawnApiFaults(RandomKind[] kinds, TimeSpan end, FaultTargets targets, SeededRandom random) : IFaultSource
{
    // Some seeds go without a kind. For example, a reset repairs a cache that has mishandled a change, and so hides that bug.
    private const double ChanceOfKind = 0.8;
    private const double ChanceOfMoment = 0.5;

    // A lost answer shows a bug only if the app's retry differs from the lost write, so it comes more often than the other faults.
    private const int LostAnswersPerGap = 3;

    private static readonly (TimeSpan Min, TimeSpan Max) Gap = (TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(12));
    private static readonly (TimeSpan Min, TimeSpan Max) Length = (TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(2));

    // The last tenth is for the app's retries.
    private readonly TimeSpan lastAt = end - ((end - VirtualTime.Elapsed) / 10);
    private readonly Dictionary<RandomKind, bool> isChosen = [];
    private readonly Dictionary<(Moment Moment, string Process, string Subject), TimeSpan> nextAt = [];

    public RandomFault? Take(AppEvent? seen)
    {
        var now = VirtualTime.Elapsed;
        if (seen is null || now > lastAt)
            return null;
        var choices = Array.FindAll(kinds, kind => Fits(kind, seen.Moment) && IsChosen(kind) && targets.CanGet(seen.Process, kind));
        if (choices.Length == 0)
            return null;
        var series = (seen.Moment, seen.Process, SubjectOf(seen));
        if (now < nextAt.GetValueOrDefault(series) || !random.Chance(ChanceOfMoment))
            return null;
        nextAt[series] = now + (random.Between(Gap.Min, Gap.Max) / (seen.Moment == Moment.Answered ? LostAnswersPerGap : 1));
        var length = random.Between(Length.Min, Length.Max);
        return new RandomFault(random.Pick(choices), seen.Process, now, length) { Moment = seen.Moment, Shape = seen.Shape };
    }

    // The verb with the start of the key, or the machine with the command. Frequent writes must not use up the faults of a rare one.
    private static string SubjectOf(AppEvent seen) => Wording.Of(seen.Text.Split('/', '=', '{', '(')[0]);

    private static bool Fits(RandomKind kind, Moment moment) => (kind, moment) is (RandomKind.WatchReset, Moment.Changed)
        or (RandomKind.LostAnswer, Moment.Answered)
        or (RandomKind.LostWrite or RandomKind.RefusedWrite, Moment.Sending)
        or (RandomKind.Overload, Moment.CallSent or Moment.Read)
        or (RandomKind.FullQuota, Moment.CallSent);

    // Drawn at the first use, so that a kind does not change the runs of an app without its feature.
    private bool IsChosen(RandomKind kind) =>
        isChosen.TryGetValue(kind, out var known) ? known : isChosen[kind] = kinds.Length == 1 || random.Chance(ChanceOfKind);
}
