using Paxos.Protocol.Log;

namespace Paxos.Protocol.Tests.Log;

/// <summary>At most one copy of an app's write is applied, whatever the log has forgotten.</summary>
public sealed class AppWritesTests
{
    private static readonly Result Small = new(ResultKind.Done, Value.FromUtf8("small"));

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void No_order_of_copies_and_no_limit_applies_a_write_twice(int seed)
    {
        var random = new Random(seed);
        var (log, maxBytes) = (new AppWrites(), random.Next(0, 4000));
        var (underWay, applied, last) = (new List<Origin>(), new Dictionary<(UInt128, ulong), Result>(), new ulong[12]);
        var duplicates = 0;
        for (var timeMs = 0UL; timeMs < 3000; timeMs++)
        {
            var app = random.Next(last.Length);
            var first = new Origin((UInt128)app, ++last[app], last[app] - Math.Min(last[app], 8), SinceMs: timeMs, IsRepeat: false);
            underWay.AddRange([first, .. Enumerable.Repeat(first with { IsRepeat = true }, random.Next(3))]);
            while (underWay.Count > 10)
            {
                var write = underWay[random.Next(underWay.Count)];
                underWay.Remove(write);
                duplicates += applied.ContainsKey((write.App, write.Number)) ? 1 : 0;
                if (log.Answer(write) is { } answer)
                {
                    Assert.True(answer.Kind == ResultKind.Superseded || answer == applied[(write.App, write.Number)]);
                    continue;
                }
                var result = new Result(ResultKind.Done, Value.FromUtf8(new string('r', random.Next(200))));
                Assert.True(applied.TryAdd((write.App, write.Number), result), $"{write} is applied twice.");
                log.Keep(write, result, timeMs, maxBytes);
                Assert.InRange(log.Bytes, 0, maxBytes);
            }
            if (random.Next(50) == 0)
                log = Copy(log);
        }
        Assert.True(duplicates > 100 && applied.Count > 100);
    }

    [Fact]
    public void Without_a_repeat_no_write_is_refused_however_many_apps_there_are()
    {
        var log = new AppWrites();
        for (var app = 1U; app <= 10_000; app++)
        {
            var write = new Origin(app % 100, app, 0, SinceMs: 0, IsRepeat: false);
            Assert.Null(log.Answer(write));
            log.Keep(write, Small, timeMs: app, maxBytes: 2000);
        }
        Assert.InRange(log.Bytes, 1, 2000);
        Assert.NotEqual(0UL, log.Forgotten.AnyMs);
    }

    [Fact]
    public void An_app_that_the_log_has_kept_may_repeat_although_others_were_forgotten()
    {
        var log = new AppWrites();
        for (var number = 1U; number <= 100; number++)
        {
            log.Keep(new Origin(1, number, number - 1, 0, IsRepeat: false), Small, timeMs: number, maxBytes: 10_000);
            log.Keep(new Origin(1 + number, 1, 0, 0, IsRepeat: false), Small, timeMs: number, maxBytes: 10_000);
        }
        Assert.Null(log.Answer(new Origin(1, 101, 100, 0, IsRepeat: true)));
        Assert.Equal(ResultKind.Superseded, log.Answer(new Origin(2, 1, 0, 0, IsRepeat: true))?.Kind);
    }

    [Fact]
    public void The_large_results_of_idle_apps_give_way()
    {
        var (log, large) = (new AppWrites(), new Result(ResultKind.Done, new Value(new byte[4000])));
        Origin[] writes = [.. Enumerable.Range(1, 3).Select(app => new Origin((UInt128)app, 1, 0, 0, IsRepeat: false))];
        log.Keep(writes[0], large, timeMs: 0, maxBytes: 10_000);
        log.Keep(writes[1], large, timeMs: 1, maxBytes: 10_000);
        Assert.Equal(ResultKind.Superseded, log.Answer(writes[1])?.Kind);
        log.Keep(writes[2], large, timeMs: 100_000, maxBytes: 10_000);
        Assert.Equal(large, log.Answer(writes[2]));
    }

    [Fact]
    public void A_replica_answers_a_copy_from_another_member_after_a_snapshot()
    {
        var (rig, restored) = (new ReplicaRig(), new ReplicaRig());
        var write = new Origin(7, 1, 0, 0, IsRepeat: false);
        rig.At(1, new Command.UseRules(11), new Command.Open(1), new Command.Open(2));
        var first = rig.At(2, ReplicaRig.Write(2, 1, "k") with { Origin = write })[^1];
        restored.Restore(rig.Snapshot());
        Assert.Equal(rig.Snapshot(), restored.Snapshot());
        var copy = ReplicaRig.Write(3, 1, "k") with { Origin = write with { IsRepeat = true } };
        Assert.Equal([first.Replace("2/1", "3/1", StringComparison.Ordinal)], restored.At(3, copy));
    }

    [Fact]
    public void A_replica_answers_a_copy_whose_idempotency_key_it_has_forgotten()
    {
        var rig = new ReplicaRig(new LogSettings { IdempotencyMax = 1 });
        var write = new Command.Keyed("one", ReplicaRig.Put("k", "v"), Nonce: 1, AfterSlot: 9) { Origin = new(7, 1, 0, 0, false) };
        var first = rig.At(1, new Command.UseRules(11), write)[^1];
        rig.At(2, new Command.Keyed("two", ReplicaRig.Put("k", "w")));
        Assert.Equal(1, rig.Replica.UserKeys);
        Assert.Equal([first], rig.At(3, write with { Nonce = 2 }));
    }

    [Fact]
    public void A_write_that_its_key_has_answered_is_not_applied_when_the_key_is_forgotten()
    {
        var rig = new ReplicaRig(new LogSettings { IdempotencyMax = 1 });
        var write = new Command.Keyed("one", ReplicaRig.Put("k", "v"), Nonce: 1, AfterSlot: 9);
        var first = rig.At(1, new Command.UseRules(11), write)[^1];
        var retry = write with { Nonce = 2, Origin = new(7, 1, 0, 0, IsRepeat: false) };
        rig.At(2, retry, new Command.Keyed("two", ReplicaRig.Put("k", "w")));
        Assert.Equal([first], rig.At(3, retry with { Nonce = 3 }));
    }

    [Fact]
    public void With_older_rules_a_numbered_write_is_ignored_as_earlier_versions_do()
    {
        var rig = new ReplicaRig();
        rig.At(1, new Command.UseRules(10), new Command.Open(1));
        Assert.Empty(rig.At(2, ReplicaRig.Write(2, 1, "k") with { Origin = new Origin(7, 1, 0, 0, IsRepeat: false) }));
    }

    private static AppWrites Copy(AppWrites log)
    {
        var copy = new AppWrites { Forgotten = log.Forgotten };
        foreach (var app in log.Freeze())
            copy.Restore(app);
        Assert.Equal(log.Bytes, copy.Bytes);
        return copy;
    }
}
