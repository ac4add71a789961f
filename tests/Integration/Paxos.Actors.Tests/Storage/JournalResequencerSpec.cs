using Akka.Actor;
using Akka.Persistence;

namespace Paxos.Actors.Tests;

/// <summary>Runs in real time, because a simulation replaces the executors.</summary>
[Trait("Tier", "ci")]
public sealed class JournalResequencerSpec
{
    [Theory]
    [InlineData("paxos.journal")]
    [InlineData("paxos.sqlite-journal")]
    [InlineData("paxos.segment-journal")]
    public async Task The_answers_of_a_journal_in_an_app_avoid_the_default_dispatcher(string plugin)
    {
        using var directory = new TemporaryDirectory();
        await using var node = await AppNode.StartAsync(directory["a"], $"paxos.journal-plugin = \"{plugin}\"");
        var journal = (ActorRefWithCell)Persistence.Instance.Apply(node.System).JournalFor(plugin);

        await node.Paxos.Register<string>("lamp").WriteAsync("on");

        var resequencers = journal.Children.Cast<ActorRefWithCell>().Select(child => child.Underlying.Props)
            .Where(props => props.Type.Name == "Resequencer");
        await Eventually.HoldsAsync(() => resequencers.Count() == 1, () => "The replaced child has not stopped.");
        Assert.Equal("paxos-dispatcher", resequencers.Single().Dispatcher);
    }
}
