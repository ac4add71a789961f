using Paxos.Actors.Registers;

namespace Paxos.Actors.Tests;

public sealed class WatchCursorTests
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Each_event_is_taken_once_wherever_the_streams_break(bool knowsLast, bool isStored)
    {
        ulong[] revisions = [5, 6, 6, 6, 7, 9, 9, 10];
        WatchStep[] all =
        [
            .. revisions.Select((revision, i) => new WatchStep(
                RegisterEventKind.Put, revision, $"{i}", IsLast: knowsLast && revisions.ElementAtOrDefault(i + 1) != revision)),
        ];
        foreach (var breaks in Enumerable.Range(0, 1 << all.Length))
        {
            var (cursor, taken) = (new WatchCursor(WatchPosition.EndOf(4), "", isPrefix: true), new List<WatchStep>());
            while (taken.Count < all.Length)
            {
                cursor = isStored ? new WatchCursor(WatchPosition.Parse($"{cursor.Position}"), "", isPrefix: true) : cursor;
                var from = cursor.Begin();
                foreach (var step in all.Where(step => step.Revision > from).Where(cursor.Take))
                {
                    taken.Add(step);
                    if ((breaks >> (taken.Count - 1) & 1) == 1)
                        break;
                }
            }
            Assert.Equal(all, taken);
        }
    }

    // A step is a kind, a revision and a key. A bar begins a stream. "!" marks the start of a reset, and "?" a reset that is behind.
    [Theory]
    [InlineData("| +6a +6b | +6a | +6a +6b +6c +7a", "after4 +6a +6b after5 after5 +6c +7a")]
    [InlineData("| .3 +6a .5 | .5 +6a .6 |", "after4 +6a after5 .6 after6")]
    [InlineData("| +6a =8a | =8a =8b .8 |", "after4 +6a =8a! after =8a! =8b .8 after8")]
    [InlineData("| =8a =8b =8a =8b =9c .9 =9d", "after4 =8a! =8b =8a! =8b =9c! .9 =9d!")]
    [InlineData("| =8a | =7a", "after4 =8a! after =7a?")]
    [InlineData("| +6a | =5a", "after4 +6a after5 =5a?")]
    [InlineData("| =2a .2 +3a", "after4 =2a! .2 +3a")]
    public void A_cursor_follows_streams(string steps, string expected)
    {
        var cursor = new WatchCursor(WatchPosition.EndOf(4), "", isPrefix: true);

        Assert.Equal(expected, string.Join(' ', steps.Split(' ').Select(Follow).OfType<string>()));

        string? Follow(string text)
        {
            if (text is "|")
                return $"after{cursor.Begin()}";
            var kind = text[0] switch { '+' => RegisterEventKind.Put, '=' => RegisterEventKind.Reset, _ => RegisterEventKind.Progress };
            var step = new WatchStep(kind, (ulong)(text[1] - '0'), text[2..], IsLast: false);
            return cursor.IsBehind(step) ? $"{text}?" : !cursor.Take(step) ? null : cursor.StartsReset ? $"{text}!" : text;
        }
    }
}
