using Paxos.Actors.Log;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Tests;

/// <summary>Writes find their watchers, and resumes find their commands, without a pass over the others.</summary>
public sealed class WatchLookupTests
{
    private readonly WatchHistory history = new(new HistoryLimits(Revisions: 5_000, Bytes: long.MaxValue));
    private int questions;

    // Short topics of two letters repeat within a command, and are prefixes of each other.
    [Theory]
    [InlineData(1, 1_500)]
    [InlineData(5, 400)]
    [InlineData(400, 20)]
    public void Open_and_resumed_watchers_get_exactly_their_notifications(int maxPerCommand, int commands)
    {
        var random = new Random(maxPerCommand);
        var (watchers, search) = (new Watchers(), new HistorySearch(history));
        var all = Enumerable.Range(0, 120).Select(_ => NewWatcher(Topic(), isPrefix: random.Next(2) == 0, after: 0)).ToList();
        all.ForEach(watchers.Add);
        all[..60].ForEach(watchers.Remove);
        for (var index = 1UL; index <= (ulong)commands; index++)
        {
            var position = history.Count;
            for (var count = random.Next(maxPerCommand); count >= 0; count--)
                history.Add(new Notified(index, Topic(), Value.FromUtf8($"{count}")));
            watchers.Offer(search.TakeCommand(ref position));
            if (random.Next(commands / 20) > 0)
                continue;
            var after = (ulong)random.Next((int)index);
            var resumed = NewWatcher(Topic(), isPrefix: random.Next(2) == 0, after);
            Assert.All(search.CommandsOf(resumed, after).ToList(), command => resumed.Offer(command));
            Assert.Equal(Expected(resumed, after), Drain(resumed));
        }
        Assert.All(all[..60], removed => Assert.Empty(Drain(removed)));
        Assert.All(all[60..], watcher => Assert.Equal(Expected(watcher, after: 0), Drain(watcher)));

        string Topic() => new(random.GetItems<char>("ab", random.Next(6)));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(20_000)]
    public void A_command_costs_the_same_beside_any_number_of_other_prefixes(int topics)
    {
        var command = Counted(1, [.. Enumerable.Range(0, topics).Select(topic => $"tenant/written/{topic}")]);
        Assert.Equal(QuestionsBeside(500), QuestionsBeside(5_000));

        int QuestionsBeside(int others)
        {
            var (watchers, own) = (new Watchers(), NewWatcher("tenant/written/1", isPrefix: false, after: 0));
            foreach (var other in Enumerable.Range(0, others))
                watchers.Add(NewWatcher($"tenant/{other}/", isPrefix: true, after: 0));
            watchers.Add(own);
            questions = 0;
            watchers.Offer(command);
            Assert.Single(Drain(own));
            return questions;
        }
    }

    [Theory]
    [InlineData("key/7/", true)]
    [InlineData("key/7/a", false)]
    public void Only_the_first_resume_reads_the_commands_of_other_keys(string name, bool isPrefix)
    {
        var search = new HistorySearch(history);
        for (var index = 1UL; index <= 5_000; index++)
            history.Add(Counted(index, [$"key/{index}/a", $"key/{index}/b"]));
        Assert.Equal(0, questions);
        foreach (var _ in Enumerable.Range(0, 100))
            Assert.Equal(7UL, Assert.Single(search.CommandsOf(NewWatcher(name, isPrefix, after: 0), after: 0)).Index);
        Assert.Equal(5_000, questions);
    }

    private static TopicWatcher NewWatcher(string name, bool isPrefix, ulong after) => new(name, isPrefix, after, buffer: int.MaxValue);

    private static List<TopicEvent> Drain(TopicWatcher watcher)
    {
        List<TopicEvent> taken = [];
        while (watcher.TryTake(out var next))
            taken.Add(next);
        return taken;
    }

    private List<TopicEvent> Expected(Watcher watcher, ulong after)
    {
        var own = history.Where(item => item.Index > after && watcher.IsAbout(item.Topic)).ToList();
        return [.. own.Select((item, at) => new TopicEvent(TopicEventKind.Notification, item.Index, item.Topic, item.Notification)
        {
            IsLast = at == own.Count - 1 || own[at + 1].Index != item.Index,
        })];
    }

    private Notified Counted(ulong index, string[] topics) => new(index, "", default) { Set = new CountedSet(topics, () => questions++) };

    private sealed class CountedSet(string[] topics, Action onQuestion) : INotificationSet
    {
        public int Count => topics.Length;

        public long SizeBytes => topics.Length;

        public IEnumerable<(string Topic, Value Notification)> About(string topicOrPrefix, bool isPrefix)
        {
            onQuestion();
            return topics.Where(topic => isPrefix ? topic.StartsWith(topicOrPrefix, StringComparison.Ordinal) : topic == topicOrPrefix)
                .Select(topic => (topic, default(Value)));
        }
    }
}
