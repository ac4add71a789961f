namespace Paxos.Actors.StateMachines;

/// <summary>Finds the names, numbers and types of one shape that another shape has lost.</summary>
internal sealed class ShapeComparison(JsonShape[] before, JsonShape[] after, ShapeComparison.Scope scope)
{
    private readonly HashSet<(int, int)> compared = [];
    private readonly List<string> losses = [];

    public enum Scope
    {
        /// <summary>Properties with their types, subtypes and the members of enums.</summary>
        Everything,

        /// <summary>The members of the enums that both shapes have.</summary>
        Enums,

        /// <summary>Like <see cref="Enums"/>, but a member may go.</summary>
        Numbers,
    }

    /// <summary>Returns a phrase for each loss. An unknown shape has none.</summary>
    /// <param name="root">The beginning of each path.</param>
    /// <param name="counts">Selects the subtypes and cases of the root by their names. Inside another type, all of them count.</param>
    public static List<string> Losses(JsonShape[]? before, JsonShape[]? after, Scope scope, string root, Func<string, bool>? counts = null)
    {
        if (before is null || after is null)
            return [];
        var top = counts is null || before[0].Types.All(counts) || before[0].IsUnion != after[0].IsUnion
            ? before[0]
            : before[0] with { Subtypes = Counted(before[0].Subtypes), Cases = Counted(before[0].Cases) };
        var comparison = new ShapeComparison([.. before, top], after, scope);
        comparison.Compare(ReferenceEquals(top, before[0]) ? 0 : before.Length, 0, root);
        return comparison.losses;

        Dictionary<string, int>? Counted(Dictionary<string, int>? types) => types?.Where(each => counts(each.Key)).ToDictionary();
    }

    /// <summary>Tells the types of a release which properties earlier releases have computed, and which ones their cases lack.</summary>
    public static void KeepHistory(JsonShape[]? before, JsonShape[]? after)
    {
        if (before is null || after is null)
            return;
        var comparison = new ShapeComparison(before, after, Scope.Everything);
        comparison.Compare(0, 0, "");
        var cases = after.SelectMany(each => each.Cases?.Values.ToList() ?? []).ToHashSet();
        foreach (var (from, to) in comparison.compared.Order())
        {
            var added = after[to].Properties?.Keys.Except(before[from].Properties?.Keys.Except(before[from].Added ?? []) ?? []) ?? [];
            if (cases.Contains(to) && added.Union(after[to].Added ?? []).ToList() is [_, ..] all)
                after[to].Added = all;
            if (before[from].Computed is { } names)
                after[to].Computed = [.. names.Union(after[to].Computed ?? [])];
        }
        // The release has passed its check, so no log has the older commands of a case that it would misread.
        foreach (var union in after.Where(each => each.Classifier is not null))
        {
            foreach (var (name, position) in union.Cases!)
            {
                if (union.Classifier!.Misreads(after[position], name, mayOmit: false))
                    after[position].Added = null;
            }
        }
    }

    /// <summary>Returns the name of the case of <paramref name="next"/> that takes the place of a case of <paramref name="old"/>.</summary>
    public static string? Successor(string name, JsonShape[] before, JsonShape old, JsonShape[] after, JsonShape next) =>
        next.Cases?.ContainsKey(name) == true
            ? name
            : Closest(before[old.Cases![name]], after, next.Cases?.Where(each => !old.Cases.ContainsKey(each.Key)) ?? []);

    /// <summary>Returns the subtypes and cases of the root that both shapes have, with their names in each.</summary>
    public static IEnumerable<(string Old, string Next)> SharedTypes(JsonShape[]? before, JsonShape[]? after) =>
        from old in after is null ? [] : before?[0].Types ?? []
        let next = before![0].Cases?.ContainsKey(old) == true ? Successor(old, before, before[0], after!, after![0]) : old
        where after![0].Types.Contains(next)
        select (old, next);

    private static string? Closest(JsonShape old, JsonShape[] after, IEnumerable<KeyValuePair<string, int>> cases) => (
        from each in cases
        let next = after[each.Value]
        let shared = old.Properties?.Keys.Count(name => next.Properties?.ContainsKey(name) == true) ?? 0
        where next.Form == old.Form && (next.Token == old.Token || old.Token == default)
        where shared > 0 || old.Properties?.Count is null or 0
        orderby shared descending
        select each.Key).FirstOrDefault();

    private void Compare(int from, int to, string path)
    {
        var (old, next) = (before[from], after[to]);
        if (old.IsUnknown || next.IsUnknown || !compared.Add((from, to)))
            return;
        if (old.IsUnion != next.IsUnion)
        {
            foreach (var (name, position) in old.IsUnion ? old.Cases! : [])
                Compare(position, to, $"{path}({name})");
            if (next.IsUnion)
                FollowCase(from, old, next, Closest(old, after, next.Cases!), path, "type of");
            return;
        }
        if (old.Form != next.Form || !next.Includes(old))
            Lose($"the type of {path} changes from {old.Scalar ?? old.Form} to {next.Scalar ?? next.Form}");
        if (old.IsNullable == true && next.IsNullable == false)
            Lose($"the type of {path} is not nullable any more");
        foreach (var (name, position) in old.Cases ?? [])
            FollowCase(position, old, next, Successor(name, before, old, after, next), $"{path}({name})", "case");
        if (old.Members is not null && (next.Members is not null || scope == Scope.Everything))
            CompareMembers(old.Members.Concat(old.Respelled ?? []), next.Members ?? [], path);
        if (old.Discriminator is not null && next.Discriminator is not null && old.Discriminator != next.Discriminator)
            Lose($"the discriminator {path}.{old.Discriminator} is renamed");
        foreach (var (name, position) in old.Properties ?? [])
            Follow(position, Find(next.Properties, name), $"{path}.{name}", "property");
        foreach (var (name, position) in old.Subtypes ?? [])
            Follow(position, Find(next.Subtypes, name), $"{path}({name})", "type");
        if (old.Items is { } items)
            Follow(items, next.Items, $"{path}[]", "collection");
        if (old.Keys is { } keys)
            Follow(keys, next.Keys, $"{path}[key]", "dictionary");
    }

    public static int? Find(Dictionary<string, int>? parts, string? name) =>
        name is not null && parts?.TryGetValue(name, out var found) == true ? found : null;

    private void Follow(int from, int? to, string path, string kind)
    {
        if (to is { } position)
            Compare(from, position, path);
        else
            Lose($"the {kind} {path} is removed or renamed");
    }

    private void FollowCase(int from, JsonShape old, JsonShape next, string? name, string path, string kind)
    {
        Follow(from, Find(next.Cases, name), path, kind);
        if (name is null || scope != Scope.Everything || next.Classifier is not { } classifier)
            return;
        // If no name has changed, the recorded release has refused each command that an omitted property makes ambiguous.
        if (classifier.Misreads(before[from], name, mayOmit: !NamesOfCases(before, old).SetEquals(NamesOfCases(after, next))))
            Lose($"the JSON of {path} no longer selects the case {name} (mark a property of each new case with [JsonRequired])");
    }

    private static HashSet<string> NamesOfCases(JsonShape[] shapes, JsonShape union) =>
        [.. (union.Cases ?? []).Select(each => string.Join('"', (shapes[each.Value].Properties ?? []).Keys.Order(StringComparer.Ordinal)))];

    private void Lose(string loss)
    {
        if (scope == Scope.Everything)
            losses.Add(loss);
    }

    private void CompareMembers(IEnumerable<KeyValuePair<string, decimal?>> old, Dictionary<string, decimal?> next, string path)
    {
        foreach (var (name, number) in old)
        {
            var isKept = next.TryGetValue(name, out var other);
            if (isKept && other != number)
                losses.Add($"the enum member {name} of {path} is written as {Written(other)} instead of {Written(number)}");
            // If JSON has only the number, its name may change.
            else if (!isKept && scope != Scope.Numbers && (number is null || !next.ContainsValue(number)))
                losses.Add($"the enum member {name} of {path} is removed or renamed");
        }

        static string Written(decimal? number) => number is null ? "its name" : FormattableString.Invariant($"{number}");
    }
}
