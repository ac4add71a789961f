using Akka.Actor;
using Akka.Configuration;
using Paxos.Remoting.Dispatch;

namespace Paxos.Actors.Tests.Remoting;

public sealed class ChainSpec : IAsyncLifetime
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private readonly ActorSystem system = ActorSystem.Create(
        "chains", ConfigurationFactory.ParseString("""
            akka.loglevel = WARNING
            akka.actor.deployment."/*".dispatcher = paxos-dispatcher
            """).WithFallback(PaxosExtension.RemotingConfig()));

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => system.Terminate();

    [Fact]
    public void Turns_follow_one_another_on_the_thread_in_the_order_in_which_they_were_told()
    {
        var (log, queue) = (new List<string>(), new SameThreadQueue(isTimed: false));
        var thread = Environment.CurrentManagedThreadId;
        var ran = queue.Run(() =>
        {
            Add("1", () =>
            {
                Add("1.1", () => Add("1.1.1", null));
                Add("1.2", null);
            });
            Add("2", null);
        });
        Assert.True(ran);
        Assert.Null(SameThreadQueue.Current);
        Assert.Equal(["1", "2", "1.1", "1.2", "1.1.1"], log);

        void Add(string name, Action? then) => Assert.True(queue.TryAdd(new Turn(() =>
        {
            Assert.Equal((thread, queue), (Environment.CurrentManagedThreadId, SameThreadQueue.Current));
            log.Add(name);
            then?.Invoke();
        })));
    }

    [Fact]
    public void What_takes_its_time_has_its_turn_when_nothing_else_is_left()
    {
        var (log, queue, disk) = (new List<string>(), new SameThreadQueue(() => { }, isTimed: false), new BlockingWork("disk"));
        queue.Run(() =>
        {
            Add("sync", isLast: true, () => Add("reply"));
            Add("sync of another", isLast: true);
            Add("1", then: () => Add("1.1"));
            Add("2");
        });
        Assert.Equal(["1", "2", "1.1", "sync", "reply", "sync of another"], log);

        void Add(string name, bool isLast = false, Action? then = null)
        {
            var turn = new Turn(() =>
            {
                log.Add(name);
                then?.Invoke();
            });
            if (isLast)
                disk.Add(turn);
            else
                queue.TryAdd(turn);
        }
    }

    [Fact]
    public async Task Who_waits_for_a_disk_takes_no_thread_that_cannot_be_spared()
    {
        var (disk, threads) = (new BlockingWork("disk"), new List<Task<Thread>>());
        // The turns are added from outside, from the pool, from a broken queue, and from a queue that may not block.
        threads.Add(Waits());
        SameThreadQueue.Start(new Turn(() => threads.Add(Waits())));
        await Eventually.HoldsAsync(() => threads.Count == 2, () => "the pool ran nothing");
        Task<Thread> third = null!;
        var broken = new SameThreadQueue(() => { });
        broken.Run(() => broken.TryAdd(new Turn(() =>
        {
            third = Waits();
            broken.Break(broken.Turn);
        })));
        threads.Add(third);
        new SameThreadQueue(() => { }, mayBlock: false).Run(() => threads.Add(Waits()));
        foreach (var thread in threads)
            Assert.Equal("disk", (await thread.WaitAsync(Bound)).Name);
        disk.End();
        // Turns may still be added after the end.
        Assert.Equal("disk", (await Waits().WaitAsync(Bound)).Name);

        Task<Thread> Waits()
        {
            var thread = new TaskCompletionSource<Thread>(TaskCreationOptions.RunContinuationsAsynchronously);
            disk.Add(new Turn(() => thread.SetResult(Thread.CurrentThread)));
            return thread.Task;
        }
    }

    [Fact]
    public async Task Where_the_disk_is_slow_the_next_one_waits_elsewhere_and_one_that_waits_for_another_gets_it()
    {
        var (disk, queue) = (new BlockingWork("disk"), new SameThreadQueue(() => { }, isTimed: false));
        using var came = new ManualResetEventSlim();
        var next = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        queue.Run(() => disk.Add(new Turn(() => Thread.Sleep(50))));
        var here = Thread.CurrentThread;
        queue.Run(() => disk.Add(new Turn(() =>
        {
            // This turn blocks the disk's thread, so the next turn needs a second one.
            disk.Add(new Turn(came.Set));
            next.SetResult(came.Wait(Bound) && Thread.CurrentThread != here ? Thread.CurrentThread.Name : "neither");
        })));
        Assert.Equal("disk", await next.Task.WaitAsync(Bound));
    }

    [Fact]
    public async Task After_a_slow_disk_turn_the_next_disk_turn_runs_on_another_thread()
    {
        var (disk, queue) = (new BlockingWork("disk"), new SameThreadQueue(() => { }));
        var next = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        queue.Run(() =>
        {
            // The sleep is the slow disk. It exceeds the queue's limit of 20 ms.
            queue.TryAddLast(new Turn(() => Thread.Sleep(30)), disk);
            queue.TryAddLast(new Turn(() => next.SetResult(Thread.CurrentThread.Name)), disk);
        });
        Assert.Equal("disk", await next.Task.WaitAsync(Bound));
    }

    [Fact]
    public async Task Where_there_is_always_one_more_the_owner_gets_its_thread_back_and_others_go_on()
    {
        var (queue, ran, ended) = (new SameThreadQueue(), 0, false);
        var elsewhere = new TaskCompletionSource();
        queue.Run(() => queue.TryAdd(new Turn(More)));
        Assert.True(ran > 0);
        await elsewhere.Task.WaitAsync(Bound);
        Volatile.Write(ref ended, true);

        void More()
        {
            if (Volatile.Read(ref ended))
                return;
            if (SameThreadQueue.Current == queue)
                ran++;
            else
                elsewhere.TrySetResult();
            if (!SameThreadQueue.Current!.TryAdd(new Turn(More)))
                SameThreadQueue.Start(new Turn(More));
        }
    }

    [Fact]
    public async Task What_waits_behind_a_turn_that_blocks_goes_on_elsewhere_and_its_owner_is_told()
    {
        using var release = new ManualResetEventSlim();
        var (behind, told, later) = (new TaskCompletionSource<int>(), new TaskCompletionSource(), new TaskCompletionSource<bool>());
        var broken = 0;
        var queue = new SameThreadQueue(() =>
        {
            broken++;
            told.SetResult();
        });
        var run = Task.Factory.StartNew(
            () => queue.Run(() =>
            {
                queue.TryAdd(new Turn(() =>
                {
                    release.Wait(Bound);
                    later.SetResult(queue.TryAdd(new Turn(() => { })));
                }));
                queue.TryAdd(new Turn(() => behind.SetResult(Environment.CurrentManagedThreadId)));
            }),
            TaskCreationOptions.LongRunning);
        await told.Task.WaitAsync(Bound);
        await behind.Task.WaitAsync(Bound);
        Assert.False(run.IsCompleted);
        release.Set();
        Assert.False(await later.Task.WaitAsync(Bound));
        Assert.False(await run.WaitAsync(Bound));
        Assert.Equal(1, broken);
    }

    [Fact]
    public void What_a_turn_leaves_in_its_context_is_not_the_next_ones()
    {
        var (local, queue, seen) = (new AsyncLocal<string>(), new SameThreadQueue(isTimed: false), "nothing ran");
        queue.Run(() =>
        {
            queue.TryAdd(new Turn(() => local.Value = "left"));
            queue.TryAdd(new Turn(() => seen = local.Value));
        });
        Assert.Null(seen);
    }

    [Fact]
    public void A_turn_that_has_ended_breaks_nothing()
    {
        var (queue, ran) = (new SameThreadQueue(() => Assert.Fail("broken"), isTimed: false), 0);
        Assert.True(queue.Run(() =>
        {
            var first = 0L;
            queue.TryAdd(new Turn(() => first = queue.Turn));
            queue.TryAdd(new Turn(() =>
            {
                queue.Break(first);
                ran++;
            }));
        }));
        Assert.Equal(1, ran);
    }

    [Fact]
    public async Task An_actor_is_answered_on_the_thread_that_asked()
    {
        var echo = system.ActorOf(Props.Create(() => new Echo()));
        // If a queue runs for too long, another thread continues with it. On a busy machine, this happens to some.
        await Eventually.HoldsAsync(
            async () =>
            {
                for (var i = 0; i < 10; i++)
                {
                    var threads = new TaskCompletionSource<(int Asked, int Answered)>();
                    system.ActorOf(Props.Create(() => new Asker(echo, threads))).Tell("begin");
                    var (asked, answered) = await threads.Task.WaitAsync(Bound);
                    if (asked != answered)
                        return false;
                }
                return true;
            },
            () => "of ten in a row some answers came on another thread");
    }

    [Fact]
    public async Task An_actor_that_blocks_for_another_ones_answer_gets_it()
    {
        var echo = system.ActorOf(Props.Create(() => new Echo()));
        Assert.Equal("answer", await system.ActorOf(Props.Create(() => new Blocking(echo))).Ask<string>("ask", Bound));
    }

    private sealed class Echo : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(Environment.CurrentManagedThreadId);
    }

    private sealed class Asker(IActorRef echo, TaskCompletionSource<(int, int)> threads) : UntypedActor
    {
        private int asked;

        protected override void OnReceive(object message)
        {
            if (message is int)
            {
                threads.TrySetResult((asked, Environment.CurrentManagedThreadId));
                return;
            }
            asked = Environment.CurrentManagedThreadId;
            echo.Tell(message);
        }
    }

    private sealed class Blocking(IActorRef echo) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            // An actor should not block like this. The turn of the echo waits behind this one.
#pragma warning disable xUnit1031
            echo.Ask<int>(message, Bound).Wait(Bound);
#pragma warning restore xUnit1031
            Sender.Tell("answer");
        }
    }
}
