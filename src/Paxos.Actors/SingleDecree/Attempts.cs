using System.Globalization;
using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>One run of a <see cref="Protocol.SingleDecree.Proposer"/> for a name, with the calls that wait for its outcome.</summary>
internal sealed class Attempt(Decision.Request request, Proposer proposer)
{
    public string Name { get; } = request.Name;

    public bool IsRead { get; } = request is Decision.Read;

    public Proposer Proposer => proposer;

    public IHost? Host { get; set; }

    /// <summary>The actor that waits for each call, by the call's id.</summary>
    public Dictionary<ulong, IActorRef> Callers { get; } = [];

    public bool HasCallers => Callers.Count > 0;
}

/// <summary>Keeps the proposer's attempts, and answers their calls. An attempt lasts as long as a call waits for it.</summary>
internal sealed class Attempts
{
    private readonly Dictionary<string, List<Attempt>> byName = new(StringComparer.Ordinal);
    private readonly Dictionary<ulong, Attempt> byCall = [];

    /// <summary>Returns a copy, because attempts may end while the caller iterates.</summary>
    public Attempt[] All() => [.. byName.Values.SelectMany(ofName => ofName)];

    /// <inheritdoc cref="All"/>
    public Attempt[] Of(string name) => byName.TryGetValue(name, out var ofName) ? [.. ofName] : [];

    /// <summary>Lets a proposal wait for another proposal of its name, so that two callers of one node do not compete.</summary>
    /// <remarks>A read joins no attempt, because an older round may miss a decision from before the read began.</remarks>
    public bool TryJoin(Call call, IActorRef caller)
    {
        if (call.Request is not Decision.Decide || Array.Find(Of(call.Request.Name), each => !each.IsRead) is not { } attempt)
            return false;
        Join(attempt, call, caller);
        return true;
    }

    public Attempt Begin(Call call, IActorRef caller, Proposer proposer)
    {
        var attempt = new Attempt(call.Request, proposer);
        if (!byName.TryGetValue(attempt.Name, out var ofName))
            byName.Add(attempt.Name, ofName = []);
        ofName.Add(attempt);
        Join(attempt, call, caller);
        return attempt;
    }

    /// <summary>Ends the attempt, and sends its outcome to all its callers.</summary>
    public void Answer(Attempt attempt, Effect.Told outcome)
    {
        // The last call may have been withdrawn while the outcome waited for a write.
        if (!attempt.HasCallers)
            return;
        Decision.Response response = outcome switch
        {
            Effect.Chosen chosen => new Decision.Decided(attempt.Name, chosen.Value.ToString()),
            NameRetired retired => Decision.RetiredBy(retired.Range, attempt.Name),
            _ => new Decision.Undecided(attempt.Name),
        };
        foreach (var (call, caller) in attempt.Callers)
        {
            byCall.Remove(call);
            caller.Tell(new CallEnded(call, response, IsFromProposer: true));
        }
        attempt.Callers.Clear();
        Remove(attempt);
    }

    /// <summary>Tells the caller whether its value may still be chosen. Returns the call's attempt, or null if it has none.</summary>
    public Attempt? Withdraw(ulong call, Configuration configuration)
    {
        if (!byCall.Remove(call, out var attempt))
            return null;
        attempt.Callers.Remove(call, out var caller);
        caller.Tell(new CallEnded(call, TimedOut(attempt, configuration), IsFromProposer: true));
        if (!attempt.HasCallers)
            Remove(attempt);
        return attempt;
    }

    // If other calls wait, the attempt goes on, and the value of the first call may still be chosen.
    private static Decision.Failed TimedOut(Attempt attempt, Configuration configuration) =>
        !attempt.IsRead && DecisionCall.OutcomeOf(attempt.Proposer, goesOn: attempt.HasCallers) == CallOutcome.Unknown
            ? new(attempt.Name, Decision.Failure.OutcomeUnknown, string.Create(
                CultureInfo.InvariantCulture,
                $"No quorum answered ballot {attempt.Proposer.Ballot} in time. "
                + $"The value may be chosen, now or later. Ask again to find out."))
            : new(attempt.Name, Decision.Failure.NoQuorum, string.Create(
                CultureInfo.InvariantCulture,
                $"No quorum of the {configuration.Voters.Length} voters answered in time. Nothing was proposed. Are enough of them up?"));

    private void Join(Attempt attempt, Call call, IActorRef caller)
    {
        attempt.Callers.Add(call.Id, caller);
        byCall.Add(call.Id, attempt);
    }

    private void Remove(Attempt attempt)
    {
        var ofName = byName[attempt.Name];
        ofName.Remove(attempt);
        if (ofName.Count == 0)
            byName.Remove(attempt.Name);
    }
}
