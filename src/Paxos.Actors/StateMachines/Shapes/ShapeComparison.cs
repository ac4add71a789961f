namespace Paxos.Actors.StateMachines;

/// <summary>Finds the names and numbers of one shape that another shape has lost.</summary>
internal sealed class ShapeComparison(JsonShape[] before, JsonShape[] after, ShapeComparison.Scope scope)
{
    private readonly HashSet<(int, int)> compared = [];
    private readonly List<string> losses = [];

    public enum Scope
    {
        /// <summary>Properties, subtypes and the members of enums.</summary>
        Everything,

        /// <summary>The members of the enums that both shapes have.</summary>
        Enums,

        /// <summary>Like <see cref="Enums"/>, but a member may go if no other one takes its number.</summary>
        Numbers,
    }

    /// <summary>Returns a phrase for each loss. An unknown shape has none.</summary>
    /// <param name="root">The beginning of each path.</param>
    public static List<string> Losses(JsonShape[]? before, JsonShape[]? after, Scope scope, string root)
    {
        if (before is null || after is null)
            return [];
        var comparison = new ShapeComparison(before, after, scope);
        comparison.Compare(0, 0, root);
        return comparison.losses;
    }

    /// <summary>Adds the computed properties of <paramref name="before"/> to the types that have their places in the other shape.</summary>
    public static void KeepComputed(JsonShape[]? before, JsonShape[]? after)
    {
        if (before is null || after is null)
            return;
        var comparison = new ShapeComparison(before, after, Scope.Everything);
        comparison.Compare(0, 0, "");
        foreach (var (from, to) in comparison.compared.Order())
        {
            if (before[from].Computed is { } names)
                after[to].Computed = [.. names.Union(after[to].Computed ?? [])];
        }
    }

    private void Compare(int from, int to, string path)
    {
        var (old, next) = (before[from], after[to]);
        if (old.IsOpaque || next.IsOpaque || !compared.Add((from, to)))
            return;
        if (old.Members is not null && (next.Members is not null || scope == Scope.Everything))
            CompareMembers(old.Members, next.Members ?? [], path);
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

        static int? Find(Dictionary<string, int>? parts, string name) => parts?.TryGetValue(name, out var found) == true ? found : null;
    }

    private void Follow(int from, int? to, string path, string kind)
    {
        if (to is { } position)
            Compare(from, position, path);
        else
            Lose($"the {kind} {path} is removed or renamed");
    }

    private void Lose(string loss)
    {
        if (scope == Scope.Everything)
            losses.Add(loss);
    }

    private void CompareMembers(Dictionary<string, decimal?> old, Dictionary<string, decimal?> next, string path)
    {
        foreach (var (name, number) in old)
        {
            var isKept = next.TryGetValue(name, out var other);
            if (isKept && other != number)
                losses.Add($"the enum member {name} of {path} is written as {Written(other)} instead of {Written(number)}");
            else if (!isKept && (scope != Scope.Numbers || IsTaken(number)))
                losses.Add($"the enum member {name} of {path} is removed or renamed");
        }

        bool IsTaken(decimal? number) => number is not null && next.Any(each => each.Value == number && !old.ContainsKey(each.Key));

        static string Written(decimal? number) => number is null ? "its name" : FormattableString.Invariant($"{number}");
    }
}
