using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Campaign;

/// <summary>Lets clients compete for the same decisions. All get one value, which some client has proposed and was not refused.</summary>
internal sealed class Decisions(World world)
{
    // Each name is in use for this long.
    private const int SecondsOfAName = 2;

    // Stands for the exception, as an answer that no client proposes.
    private const string IsRetired = "retired";

    private readonly SortedDictionary<string, (string Value, TimeSpan At)> decided = new(StringComparer.Ordinal);
    private readonly HashSet<string> refused = [];
    private int last;

    // The ranges that some client has sent, and those that were acknowledged.
    private readonly List<(RetiredRange Range, TimeSpan At)> retired = [];
    private RetiredRanges retiring;

    private int Newest => (int)world.Now.TotalSeconds / SecondsOfAName;

    /// <summary>Adds old votes for the names that the clients use first, and for some that they never use.</summary>
    public void Inherit(OldCluster old, IReadOnlyList<string> voters)
    {
        foreach (var name in Enumerable.Range(0, 12).Select(number => number < 3 ? $"decision/{number}" : $"old/{number}"))
        {
            var (order, majority) = (voters.OrderBy(_ => world.Random.Next(1000)).ToList(), (voters.Count / 2) + 1);
            old.Accept(name, $"{name} by a minority", round: 1, order.Skip(majority));
            if (world.Random.Chance(0.2))
                continue;
            decided[name] = ($"{name} by a majority", TimeSpan.Zero);
            old.Accept(name, decided[name].Value, round: 2, order.Take(majority));
            old.Learn(name, decided[name].Value, voters.Where(_ => world.Random.Chance(0.3)));
        }
    }

    public async Task CallAsync(Client client)
    {
        // Some calls come back to a name that the acceptors have dropped, or that earlier voters have decided.
        var newest = Newest;
        var name = $"decision/{Math.Max(0, newest - client.Random.Next(client.Random.Chance(0.2) ? newest + 1 : 2))}";
        var (value, began) = (client.Random.Chance(0.7) ? $"{name} by call {++last}" : null, world.Now);
        var wasRetired = retired.Exists(each => each.Range.Covers(name));
        var (outcome, answer) = await client.CallAsync(ct => OrRetiredAsync(async () =>
            value is null ? await client.Paxos.ReadDecisionAsync(name, ct) : await client.Paxos.DecideAsync(name, value, ct)));
        if (outcome == Outcome.Refused && value is not null)
            refused.Add(value);
        if (outcome != Outcome.Answered)
            return;
        world.Require(
            !wasRetired || (answer is not null && answer != value),
            LogInvariant.Linearizable,
            () => $"{name} was retired before the call of {client.Name} began, but the call found it open.");
        var wasDecided = decided.TryGetValue(name, out var known) && known.At < began;
        world.Count(Rare.OtherValueDecided, value is not null && answer != value && !wasDecided);
        OnAnswer(client.Name, name, answer, wasDecided);
    }

    public async Task RetireAsync(Client client)
    {
        var range = new RetiredRange("decision/", $"decision/{Math.Max(0, Newest - client.Random.Next(6))}");
        retiring = retiring.With(range);
        var (outcome, _) = await client.CallAsync(ct => client.Paxos.RetireDecisionsAsync(range.Prefix, range.Below, force: true, ct: ct));
        if (outcome == Outcome.Answered)
            retired.Add((range, world.Now));
    }

    public async Task WaitAsync(Client client)
    {
        var name = $"decision/{Newest + client.Random.Next(2)}";
        using var patience = client.CancelAfter(1, 6);
        try
        {
            var (outcome, answer) = await client.CallAsync(_ =>
                OrRetiredAsync(async () => await client.Paxos.WaitForDecisionAsync(name, patience.Token)));
            world.Count(Rare.DecisionAwaited, outcome == Outcome.Answered);
            if (outcome == Outcome.Answered)
                OnAnswer(client.Name, name, answer, wasDecided: true);
        }
        catch (OperationCanceledException) when (patience.IsCancellationRequested)
        {
            // Some names get no proposal.
        }
    }

    public async Task ListAsync(Client client)
    {
        var before = decided.ToList();
        var (outcome, page) = await client.CallAsync(ct => client.Paxos.ListDecisionsAsync("", ct: ct));
        if (outcome != Outcome.Answered || page is not { Next: null })
            return;
        world.Count(Rare.DecisionsListed, before.Count > 0);
        var listed = page.Items.ToDictionary(item => item.Name, item => item.Value);
        // A restore that was under way when the call began may have lost some decisions.
        foreach (var name in before.Intersect(decided).Select(each => each.Key).Union(listed.Keys).ToList())
            OnAnswer($"A list at {client.Name}", name, listed.GetValueOrDefault(name), wasDecided: !retiring.Covers(name));
    }

    /// <inheritdoc cref="Receipts.Forget"/>
    public void Forget(TimeSpan since)
    {
        foreach (var name in decided.Where(each => each.Value.At >= since).Select(each => each.Key).ToList())
            decided.Remove(name);
        retired.RemoveAll(each => each.At >= since);
    }

    public async Task CheckAsync(PaxosExtension node)
    {
        foreach (var name in decided.Keys.ToList())
            OnAnswer(node.Settings.Node.ToString(), name, await OrRetiredAsync(() => node.ReadDecisionAsync(name)), wasDecided: true);
    }

    private static async Task<string?> OrRetiredAsync(Func<Task<string?>> call)
    {
        try
        {
            return await call();
        }
        catch (DecisionRetiredException)
        {
            return IsRetired;
        }
    }

    private void OnAnswer(string client, string name, string? answer, bool wasDecided)
    {
        world.Require(answer is not null || !wasDecided, LogInvariant.AcknowledgedIsDurable, () => $"{client} reads {name} as undecided.");
        world.Require(answer != IsRetired || retiring.Covers(name), LogInvariant.Validity, () => $"{client} finds {name} retired.");
        world.Count(Rare.DecisionRetired, answer == IsRetired);
        if (answer is null or IsRetired)
            return;
        decided.TryAdd(name, (answer, world.Now));
        world.Require(answer == decided[name].Value, LogInvariant.Agreement, () => $"{client} got '{answer}', and another client '{decided[name].Value}'.");
        world.Require(answer.StartsWith($"{name} ", StringComparison.Ordinal), LogInvariant.Validity, () => $"{client} got '{answer}' for {name}.");
        world.Require(!refused.Contains(answer), LogInvariant.RefusedIsNotProposed, () => $"'{answer}' was reported as not applied, but is decided.");
    }
}
