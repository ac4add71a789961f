using Paxos.Protocol.SingleDecree;

namespace Paxos.Protocol.Tests.SingleDecree;

/// <summary>The sorted set answers like a plain list of all ranges that it has taken.</summary>
public sealed class RetiredRangesTests
{
    [Fact]
    public void Random_sets_agree_with_a_list()
    {
        var random = new Random(1);
        for (var run = 0; run < 100; run++)
        {
            var (state, list) = (StoreState.Empty, new List<RetiredRange>());
            while (list.Count < 30)
            {
                var (prefix, before) = (Text(random.Next(6)), state.Retired);
                var range = new RetiredRange(prefix, random.Next(4) == 0 ? null : prefix + Text(random.Next(1, 3)));
                if (range.Problem is not null)
                    continue;
                list.Add(range);
                state = state.Retire(RetiredRanges.Of(range));
                Assert.Equal(before.Items.Except(state.Retired.Items), before.Except(state.Retired));
            }
            var (all, copy) = (state.Retired, default(RetiredRanges));
            foreach (var name in Enumerable.Range(0, 300).Select(_ => Text(random.Next(1, 9))))
                Assert.Equal(list.Exists(range => range.Covers(name)), all.Covers(name));
            for (var part = new RangePart(default, 0, HasMore: true); part.HasMore; copy = copy.With(part.Ranges))
                part = all.After(part.Through, bytes: 20);
            Assert.Equal([all, all, all], [copy, RetiredRanges.Of(list), RetiredRanges.Decode(all.Encode().Span)]);
            Assert.Equal(all.Encode().Length, all.Bytes);
        }

        string Text(int length) => new(random.GetItems("ab-/".AsSpan(), length));
    }
}
