using Paxos.Protocol;
using Paxos.Scenarios.Invariants;

namespace Paxos.Scenarios.Playback;

/// <summary>
/// Plays a scenario on the real roles. A step without an effect is an error, so that a scenario cannot test a fault that never happened.
/// </summary>
internal abstract class ScenarioRunner(Scenario scenario, Network network)
{
    // So many timers without a visible effect mean that nothing will happen any more.
    private const int MaxSilentTimers = 100;

    private Action<Moment>? watch;
    private int shown;
    private int number;

    protected Step Step { get; private set; } = null!;

    /// <param name="isStrict">
    /// False: the run notes a step without an effect, an unmet expectation and a broken invariant, and goes on.
    /// </param>
    /// <param name="watch">Called after each moment of the run, and once before the first step.</param>
    public ScenarioRun Run(bool isStrict = true, Action<Moment>? watch = null)
    {
        this.watch = watch;
        var played = new List<PlayedStep>();
        Show(0, scenario.Head, []);
        foreach (var next in scenario.Steps)
        {
            Step = next;
            number++;
            var wasBroken = Broken is not null;
            var before = shown;
            IReadOnlyList<Turn> turns;
            try
            {
                turns = isStrict ? [.. Play(next.Command)] : Try(next.Command);
            }
            catch (RunTooLongException e)
            {
                throw Problem(e.Message);
            }
            played.Add(new PlayedStep(number, next, turns, !wasBroken && Broken is not null));
            if (shown == before)
                Show(turns);
            if (isStrict && Broken is not null)
                break;
        }
        return new ScenarioRun(scenario, played, [.. End()], Broken);
    }

    /// <summary>Shows a part of the current step.</summary>
    /// <param name="line">A line that has the same effect. Null: the step has only this part.</param>
    protected void Show(IReadOnlyList<Turn> turns, string? line = null) => Show(number, line ?? Step.Text, turns);

    private void Show(int number, string line, IReadOnlyList<Turn> turns)
    {
        shown++;
        watch?.Invoke(Look(new Moment(number, line, turns, network, [.. scenario.Nodes.Select(Look)]) { Broken = Broken }));
    }

    /// <summary>Adds what is chosen.</summary>
    protected abstract Moment Look(Moment moment);

    protected abstract NodeState Look(NodeId node);

    private IReadOnlyList<Turn> Try(Command command)
    {
        try
        {
            return [.. Play(command)];
        }
        catch (ExpectationException e)
        {
            return [new Turn(new Cause.Noted($"it is not so: {e.Reason}", $"✗ {Step.Text["expect ".Length..]}: {e.Reason}"), [])];
        }
        catch (ScenarioException e)
        {
            return [new Turn(new Cause.Noted($"nothing happens: {e.Reason}", $"({Step.Text}: {e.Reason}.)"), [])];
        }
    }

    protected abstract Breach? Broken { get; }

    /// <param name="role">Null: every role of the node.</param>
    protected abstract IEnumerable<RoleHost> At(NodeId node, Role? role);

    protected abstract string Describe(NodeId node);

    protected abstract ScenarioException NoSuchRole(NodeId node, Role role);

    protected abstract IEnumerable<Turn> Deliver(Selector selector);

    protected abstract IEnumerable<Turn> Restart(Command.Restart command);

    /// <summary>Delivers the messages that can arrive now, except delayed ones.</summary>
    protected abstract IReadOnlyList<Turn> Arrive();

    /// <summary>Passes heartbeats. Returns nothing if they change nothing.</summary>
    protected virtual IReadOnlyList<Turn> Beat() => [];

    /// <summary>The running timers of all nodes.</summary>
    protected virtual IEnumerable<DueTimer> Timers => scenario.Nodes.SelectMany(node => At(node, null))
        .Where(role => role.IsUp && role.IsRunning(Protocol.Timer.Retry))
        .Select(role => new DueTimer(role.DueOf(Protocol.Timer.Retry), () => Retry(role.Place)));

    /// <summary>Handles everything in the node that follows from these outcomes, and returns all outcomes.</summary>
    protected virtual IReadOnlyList<Outcome> Settle(Place place, IReadOnlyList<Outcome> outcomes) => outcomes;

    protected virtual IEnumerable<Turn> Play(Command command) => command switch
    {
        Command.Deliver c => Deliver(c.Selector),
        Command.Drop c => Taken(c.Selector).Select(taken => new Turn(new Cause.Lost(taken.Packet), [])),
        Command.Duplicate c => Duplicate(c.Selector),
        Command.Delay c => Delay(c.Selector),
        Command.Wait => Wait(),
        Command.Retry c => [Retry(c.Place)],
        Command.Slow c => Slow(c),
        Command.Sync c => Sync(c),
        Command.Crash c => Crash(c).Select(crashed => new Turn(crashed, [])),
        Command.Restart c => Restart(c),
        Command.OfDecree or FoundingCommand or LogCommand =>
            throw new InvalidOperationException($"{command} belongs to another kind of scenario."),
    };

    private IEnumerable<Turn> Duplicate(Selector selector)
    {
        var copies = network.Duplicate(selector);
        if (copies.Count == 0)
            throw NotInFlight();
        return copies.Select(packet => new Turn(new Cause.Duplicated(packet), []));
    }

    private IEnumerable<Turn> Delay(Selector selector)
    {
        var delayed = network.Delay(selector);
        return delayed.Count > 0
            ? delayed.Select(packet => new Turn(new Cause.Delayed(packet), []))
            : throw NotInFlight();
    }

    private IReadOnlyList<Turn> Wait()
    {
        if (Arrive() is { Count: > 0 } arrived)
            return arrived;
        if (scenario.Nodes.SelectMany(node => At(node, null)).Where(role => role.Writing > 0).ToList() is { Count: > 0 } writing)
            return writing.ConvertAll(role => Sync(role, int.MaxValue));
        if (Beat() is { Count: > 0 } heard)
            return heard;
        for (var i = 0; i < MaxSilentTimers; i++)
        {
            // The first one, if several are due at the same time.
            if (Timers.MinBy(timer => timer.Due) is not { } next)
                break;
            if (next.Fire() is { Outcomes.Count: > 0 } turn)
                return [turn];
        }
        throw Problem("nothing is in flight that could arrive, and nobody waits for anything");
    }

    private Turn Retry(Place place)
    {
        var outcomes = Up(place).Fire(Protocol.Timer.Retry) ?? throw Problem($"the retry timer of {place} does not run");
        return new Turn(new Cause.Retried(place), Settle(place, outcomes));
    }

    private IEnumerable<Turn> Slow(Command.Slow command)
    {
        foreach (var role in Existing(command.Node, command.Role))
        {
            role.IsSlow = true;
            yield return new Turn(new Cause.Slowed(role.Place), []);
        }
    }

    private IEnumerable<Turn> Sync(Command.Sync command)
    {
        var writing = Existing(command.Node, command.Role).Where(role => role.Writing > 0).ToList();
        if (writing.Count == 0)
            throw Problem("no write is under way there. Only what is slow has pending writes: slow a.acceptor");
        return writing.Select(role => Sync(role, command.Count ?? int.MaxValue));
    }

    private Turn Sync(RoleHost role, int count) => new(new Cause.Synced(role.Place), Settle(role.Place, role.Sync(count)));

    protected virtual IReadOnlyList<Cause.Crashed> Crash(Command.Crash command)
    {
        var up = Existing(command.Node, command.Role).Where(role => role.IsUp).ToList();
        if (up.Count == 0)
            throw Problem("it is down already");
        var crashed = up.ConvertAll(role => role.Crash(command.Keep));
        var all = !At(command.Node, null).Any(role => role.IsUp);
        return crashed.ConvertAll(cause => cause with { WholeNode = all });
    }

    protected List<RoleHost> Down(Command.Restart command)
    {
        var down = Existing(command.Node, command.Role).Where(role => !role.IsUp).ToList();
        return down.Count > 0 ? down : throw Problem("it is not down");
    }

    protected RoleHost Up(Place place)
    {
        var role = At(place.Node, place.Role).FirstOrDefault() ?? throw NoSuchRole(place.Node, place.Role);
        return role.IsUp ? role : throw Problem($"{place} is down. Restart it first: restart {place}");
    }

    private List<RoleHost> Existing(NodeId node, Role? role)
    {
        var roles = At(node, role).ToList();
        return roles.Count > 0 ? roles : throw NoSuchRole(node, role!.Value);
    }

    protected IReadOnlyList<(Packet Packet, IReadOnlyList<Role> Receivers)> Taken(Selector selector)
    {
        var taken = network.Take(selector);
        return taken.Count > 0 ? taken : throw NotInFlight();
    }

    protected ScenarioException NotInFlight() => Problem("nothing in flight matches");

    protected ScenarioException Problem(string problem) => new(
        scenario.FileName, Step.Line, $"'{Step.Text}' has no effect: {problem}. In flight: {InFlight("nothing")}")
    {
        Reason = problem,
    };

    protected ExpectationException NotSo(string instead) => new(scenario.FileName, Step.Line, $"'{Step.Text}' is not so: {instead}")
    {
        Reason = instead,
    };

    private IEnumerable<string> End()
    {
        foreach (var node in scenario.Nodes)
            yield return $"{node}: {Describe(node)}";
        if (network.InFlight.Any())
            yield return $"in flight: {InFlight("")}";
    }

    private string InFlight(string nothing) => string.Join("; ", network.InFlight.Select(packet => packet.ToString()).DefaultIfEmpty(nothing));
}

/// <param name="Fire">Passes the time to the timer, and fires it.</param>
internal sealed record DueTimer(TimeSpan Due, Func<Turn> Fire);
