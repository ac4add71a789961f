using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>Draws <see cref="AppFaults"/> one after another, each at a write, a query or a message of the app.</summary>
internal sealed class DrawnAppFaults(RandomKind[] kinds, FaultTargets targets, SeededRandom random) : IFaultSource
{
    private static readonly (TimeSpan Min, TimeSpan Max) Gap = (TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(8));
    private static readonly (TimeSpan Min, TimeSpan Max) Length = (TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(2));

    // Each type of event or message is here once, so that a rare one gets as many faults as a frequent one.
    private readonly List<(RandomKind Kind, Moment Moment, string Verb)> choices = [];
    private (RandomKind Kind, Moment Moment, string Verb)? aim;
    private TimeSpan nextAimAt = VirtualTime.Elapsed + Gap.Min;

    public RandomFault? Take(AppEvent? seen)
    {
        if (seen is null)
            return null;
        choices.AddRange([.. kinds.Where(kind => Fits(kind, seen.Moment)).Select(kind => (kind, seen.Moment, seen.Verb)).Except(choices)]);
        var now = VirtualTime.Elapsed;
        if (now >= nextAimAt && choices.Count > 0)
            (aim, nextAimAt) = (random.Pick(choices), now + random.Between(Gap.Min, Gap.Max));
        if (aim is not var (chosen, moment, verb) || (moment, verb) != (seen.Moment, seen.Verb) || !targets.CanGet(seen.Process, chosen))
            return null;
        var length = random.Between(Length.Min, Length.Max);
        (aim, nextAimAt) = (null, now + length + random.Between(Gap.Min, Gap.Max));
        return new RandomFault(chosen, seen.Process, now, length) { Moment = moment, Shape = seen.Shape };
    }

    private static bool Fits(RandomKind kind, Moment moment) => (kind, moment) is (RandomKind.SlowStore, Moment.Persisting)
        or (RandomKind.StoreOutage, Moment.Persisting or Moment.Persisted or Moment.Querying)
        or (RandomKind.BrokenConnection, Moment.MessageSent);
}
