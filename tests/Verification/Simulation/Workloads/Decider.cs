using System.Globalization;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Verification.Simulation;

/// <summary>
/// An app that proposes and reads decisions. It uses new names, for which apps compete, and old names, whose decisions must not change.
/// </summary>
internal sealed class Decider(int number, LogSimulation world)
{
    private const long NameForUs = 200_000;
    private const int RetireEveryCalls = 8;
    private readonly Random random = world.Random;
    private int asked;

    private long Period => world.Schedule.NowUs / NameForUs;

    public void Begin() => world.Schedule.In(Pause(), Ask);

    public static void Decide(LogSimulation world, SimulatedNode node, string name, Action done)
    {
        // Each try has its own value, because a value that was reported as not proposed must never be proposed.
        var wish = Value.FromUtf8(string.Create(CultureInfo.InvariantCulture, $"{name} by {node.Id} at {world.Schedule.NowUs}"));
        Ask(world, node, name, wish, answer =>
        {
            if (answer is Answer.Decided or Answer.Retired)
                done();
        });
    }

    private void Ask()
    {
        if (world.IsCalm)
            return;
        var up = world.Nodes.FindAll(node => node.Front is not null && !node.IsPaused);
        if (up.Count == 0)
        {
            Next();
            return;
        }
        // The bound may be in the future, so that calls race with the retirement.
        if (world.Options.Retires && random.Next(RetireEveryCalls) == 0)
            up[random.Next(up.Count)].Decisions!.Retire(Range(Math.Max(0, Period + random.Next(-3, 3))));
        var wish = Value.FromUtf8(string.Create(CultureInfo.InvariantCulture, $"{number}/{++asked}"));
        Ask(world, up[random.Next(up.Count)], Name(), random.Next(3) == 0 ? null : wish, _ => Next());
    }

    private static void Ask(LogSimulation world, SimulatedNode node, string name, Value? wish, Action<Answer> ended)
    {
        var (wasChosen, wasRetired) = (world.Decisions.IsChosen(name), world.Decisions.IsRetired(name));
        node.Decisions!.Ask(name, wish, answer =>
        {
            world.Decisions.Told(node.Id, name, wish, wasChosen, answer);
            if (wasRetired)
                world.Decisions.ToldAfterRetirement(node.Id, name, wish, answer);
            ended(answer);
        });
    }

    private static string NameOf(int series, long period) => string.Create(CultureInfo.InvariantCulture, $"d{series}/{period}");

    // Each third range is that of an idle tenant, and so long that it fills a page.
    private RetiredRange Range(long period) => asked % 3 == 0
        ? new(string.Create(CultureInfo.InvariantCulture, $"tenants/{period % 4}/with/a/long/prefix/"), Below: null)
        : new("d0/", NameOf(0, period));

    private string Name()
    {
        var names = world.Decisions.Names;
        return names.Count > 0 && random.Next(4) == 0
            ? names[random.Next(names.Count)]
            : NameOf(random.Next(2), Period);
    }

    private void Next() => world.Schedule.In(Pause(), Ask);

    private long Pause() => (long)(world.Options.CallEvery.TotalMicroseconds * world.Options.Deciders * 2 * random.NextDouble());
}
