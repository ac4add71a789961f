using System.Text;
using Paxos.Actors;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>
/// The contents of a recorded cluster of the nodes a, b and c. tests/System/Compatibility/ClusterRecorder.cs writes them with an earlier
/// release, and checks them with that release as the tests do with this build.
/// </summary>
internal sealed class SampleCluster(IReadOnlyList<ISampleData> kinds)
{
    /// <summary>The stage that the release has written.</summary>
    public const string Recorded = "recorded";

    /// <summary>The file with the lines that the release has read from <see cref="Recorded"/>.</summary>
    public const string Lines = "read.txt";

    /// <summary>An acknowledged decision of which c has heard nothing.</summary>
    public const string Missed = "missed";

    /// <summary>An acknowledged decision whose proposer has told no acceptor that it is chosen.</summary>
    public const string Untold = "untold";

    /// <summary>A decision that b and c have accepted. So it is chosen, but nobody has learned that.</summary>
    public const string Unlearned = "unlearned";

    /// <summary>A decision that only b has accepted. A later proposal may get either value.</summary>
    public const string Minority = "minority";

    /// <summary>The nodes a and b have accepted the write of this register. So the write is chosen, but no node has learned it.</summary>
    public const string UnlearnedRegister = "unlearned-register";

    private const string Other = "other";

    public static readonly string[] Nodes = ["a", "b", "c"];

    /// <summary>Decisions that all nodes have learned. Below log rules 8, the first two have a hash in their persistence ids.</summary>
    public static readonly string[] Learned = [new('n', 300), "~tilde", .. Enumerable.Range(0, 8).Select(number => $"learned/{number}")];

    public PaxosSetup Setup => kinds.Aggregate(PaxosSetup.Empty, (sum, kind) => kind.Add(sum));

    public static string ValueOf(string name) => $"value of {name}";

    public Task WriteAsync(PaxosExtension paxos, string stage) => Task.WhenAll(kinds.Select(kind => kind.WriteAsync(paxos, stage)));

    public async Task<List<string>> ReadAsync(PaxosExtension paxos, string stage)
    {
        List<string> lines = [];
        foreach (var kind in kinds)
            lines.AddRange(await kind.ReadAsync(paxos, stage));
        return lines;
    }

    /// <summary>Asserts that each of the nodes finds all that the release has acknowledged or chosen.</summary>
    public async Task AssertWholeAsync(IEnumerable<PaxosExtension> nodes, IEnumerable<string> lines)
    {
        HashSet<string> outcomes = [];
        foreach (var paxos in nodes)
        {
            // The proposals come before the reads, because a read would complete the unlearned decisions.
            foreach (var name in (string[])[Unlearned, Untold, Missed, .. Learned])
                Assert.Equal(ValueOf(name), await paxos.DecideAsync(name, Other));
            outcomes.Add(await paxos.DecideAsync(Minority, Other));
            Assert.Equal(lines, await ReadAsync(paxos, Recorded));
            var register = Assert.Single((await paxos.Registers.RangeAsync(UnlearnedRegister)).Items);
            Assert.Equal(ValueOf(UnlearnedRegister), Encoding.UTF8.GetString(register.Value.Span));
        }
        Assert.Contains(Assert.Single(outcomes), (string[])[ValueOf(Minority), Other]);
    }
}
