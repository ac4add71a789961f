using System.Collections.Immutable;
using Paxos.Protocol.Healing;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Tests.Healing;

/// <summary>The healer of node a. Each letter is a node, and each tick a second. Its steps are made at once, unless they are refused.</summary>
internal sealed class HealerRig(string voters = "abc", string learners = "", HealingPolicy? policy = null)
{
    public static readonly HealingPolicy Policy = new(Voters: 3, MaxLearners: 2, Seconds(10), Seconds(60), Seconds(3), Seconds(2));

    public Healer Healer => field ??= new(Node('a'), policy ?? Policy, whyUnfit: _ => null)
    {
        IsFull = member => Full.Contains($"{member.Id}", StringComparison.Ordinal),
    };

    public string Full { get; set; } = "";

    public Configuration Current { get; set; } = new(1, voters.Select(id => Node(id)), learners.Select(id => Node(id)));

    public string Silent { get; set; } = "";

    public string HeardByPeers { get; set; } = "";

    public string Refused { get; set; } = "";

    public char Leader { get; set; } = 'a';

    public ulong NowMs { get; set; }

    public List<Member> Applicants { get; } = [];

    public string Waits => string.Join(' ', Healer.Waits);

    public static Member Node(char id, uint incarnation = 1) => new(new NodeId($"{id}"), new Incarnation(incarnation));

    /// <summary>Returns the configurations that were made, each as VOTERS/LEARNERS.</summary>
    public List<string> Run(int seconds, int maxSteps = int.MaxValue)
    {
        List<string> made = [];
        for (var i = 0; i < seconds && made.Count < maxSteps; i++)
        {
            if (Tick() is not { } step)
                continue;
            var isRefused = Refused.Contains($"{step.Node}", StringComparison.Ordinal);
            Healer.OnEnded(isRefused ? "It lags." : null);
            if (isRefused)
                continue;
            Current = Configuration.Decode(step.After(Current).Encode());
            Assert.Equal(step.Next, Current);
            made.Add($"{string.Concat(Current.Voters.Select(member => member.Id))}/{string.Concat(Current.Learners.Select(member => member.Id))}");
        }
        return made;
    }

    public HealingStep? Tick()
    {
        foreach (var applicant in Applicants)
            Healer.OnHello(applicant, new Hello(null, false, 0, null) { IsApplicant = true, Rules = LogRules.Newest }, $"host{applicant.Incarnation.Number}:1");
        var pong = new Pong(0, 0, 0, HeardByPeers.Select(id => Node(id).Id).ToImmutableArray(), default);
        var heard = Current.Everyone.Where(id => !Silent.Contains($"{id}", StringComparison.Ordinal)).ToImmutableSortedDictionary(id => id, _ => pong);
        return Healer.OnTick(Current, Node(Leader).Id, new Connectivity(heard), NowMs += 1000);
    }

    private static TimeSpan Seconds(int seconds) => TimeSpan.FromSeconds(seconds);
}
