namespace Paxos.Bench.Growth;

/// <summary>Prints the factors of each step, and a summary in Markdown.</summary>
internal static class Report
{
    public static void PrintHeader() => Console.WriteLine(
        $"{"feature/interface",-44}{"n",6}  {"step",-38}{"limit",5}{"CPU",7}{"alloc",7}{"ms at n",9}{"at 10n",8}{"MB at n",9}{"at 10n",8}");

    public static void Print(Row row)
    {
        foreach (var factors in row.Factors)
        {
            var (step, small, large) = factors;
            Console.WriteLine($"{row.Name,-44}{row.Size,6}  {step.Name,-38}{step.Limit,5}{factors.Cpu,7:0.0}{factors.Allocations,7:0.0}"
                + $"{small.CpuMs,9:0}{large.CpuMs,8:0}{small.Bytes / 1e6,9:0.0}{large.Bytes / 1e6,8:0.0}"
                + (factors.IsAboveLimit ? "  ABOVE" : ""));
        }
    }

    public static void PrintSummary(IReadOnlyList<Row> rows)
    {
        var columns = Via.All.Where(via => rows.Any(row => row.Via == via)).ToList();
        Console.WriteLine("\nThe highest factors of CPU time/allocations: for ten times the work, and then for fixed work.\n");
        Console.WriteLine($"| Feature | {string.Join(" | ", columns.Select(via => via.Name))} |");
        Console.WriteLine($"|---|{string.Concat(columns.Select(_ => "--:|"))}");
        foreach (var group in rows.GroupBy(row => row.Feature.Group))
        {
            var cells = columns.Select(via => Cell([.. group.Where(row => row.Via == via).SelectMany(row => row.Factors)]));
            Console.WriteLine($"| {group.Key} | {string.Join(" | ", cells)} |");
        }
        var steps = rows.SelectMany(row => row.Factors).ToList();
        Console.WriteLine($"\n{steps.Count(step => step.IsAboveLimit)} of {steps.Count} steps are above their limit.");
    }

    private static string Cell(IEnumerable<Factors> steps) =>
        string.Join(", ", steps.GroupBy(factors => factors.Step.IsFixed).OrderBy(kind => kind.Key).Select(kind =>
        {
            var (cpu, allocations) = (kind.Max(factors => factors.Cpu), kind.Max(factors => factors.Allocations));
            var text = kind.Key ? $"{cpu:0.0}/{allocations:0.0}" : $"{cpu:0}/{allocations:0}";
            return kind.Any(factors => factors.IsAboveLimit) ? $"**{text}**" : text;
        }));
}
