using Paxos.Actors;
using Paxos.Actors.Registers;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>What log rules 7 to 9 add: decisions in <c>decisions.db</c>, and a transaction with more than 128 steps.</summary>
internal sealed class SampleRules9 : ISampleData
{
    private const int Steps = 130;
    private const int Decisions = 20;

    public PaxosSetup Add(PaxosSetup setup) => setup;

    public async Task WriteAsync(PaxosExtension paxos, string stage)
    {
        var puts = Enumerable.Range(0, Steps).Select(step => RegisterStep.Put($"long/{stage}/{step}", new[] { (byte)step }));
        Assert.True((await paxos.Registers.TransactAsync(new() { Then = [.. puts] })).Succeeded);
        await Task.WhenAll(Names(stage).Select(name => paxos.DecideAsync(name, $"value of {name}")));
    }

    // SampleRegisters fills the same log.
    public Task PadAsync(PaxosExtension paxos) => Task.CompletedTask;

    public async Task<List<string>> ReadAsync(PaxosExtension paxos, string stage)
    {
        var items = (await paxos.Registers.RangeAsync($"long/{stage}/", limit: 2 * Steps)).Items;
        List<string> lines =
        [
            $"long transaction {stage}: {items.Count} registers, versions {items.Min(item => item.Version)} to "
                + $"{items.Max(item => item.Version)}, values {string.Concat(items.Select(item => Convert.ToHexString(item.Value.Span)))}",
        ];
        foreach (var name in Names(stage))
            lines.Add($"decision {name}: {await paxos.ReadDecisionAsync(name)}");
        return lines;
    }

    private static IEnumerable<string> Names(string stage) => Enumerable.Range(0, Decisions).Select(number => $"stored/{stage}/{number}");
}
