using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Akka.Actor;
using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>Runs alone, because the garbage collector and its unobserved exceptions belong to the whole process.</summary>
[Collection(nameof(BackgroundWorkSpec))]
[CollectionDefinition(nameof(BackgroundWorkSpec), DisableParallelization = true)]
public sealed class BackgroundWorkSpec
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly AsyncLocal<object> Ambient = new();

    // In real time, because a simulation needs its own ambient state.
    [Fact]
    [Trait("Tier", "ci")]
    public async Task Nothing_that_outlives_a_request_keeps_its_ambient_state()
    {
        var port = FreePorts.Take(1)[0];
        using var directory = new TemporaryDirectory();
        var member = LossWithoutPoolSpec.Start(
            port, $$"""paxos { node = a, bootstrap = on, data-dir = "{{directory.Path.Replace('\\', '/')}}" }""");
        var app = LossWithoutPoolSpec.Start(0, $"paxos.client.contacts = [\"127.0.0.1:{port}\"]");
        var (states, results) = (new Dictionary<string, WeakReference>(), new List<object>());
        try
        {
            await UseAsync("member", () => PaxosExtension.For(member));
            await UseAsync("client", () => PaxosClient.For(app));
            // This code still runs on the stack of the last request.
            await Task.Yield();

            SpinWait.SpinUntil(() => Collect() && !states.Values.Any(state => state.IsAlive), Patience);
            Assert.Empty(states.Where(state => state.Value.IsAlive).Select(state => state.Key));
            Assert.All(results.OfType<IHeldLock>(), held => Assert.True(held.IsHeld));
        }
        finally
        {
            await Task.WhenAll(((ActorSystem[])[app, member]).Select(system => system.Terminate()));
        }

        async Task UseAsync(string name, Func<IPaxos> start)
        {
            await InRequestAsync($"start of the {name}", () => Task.FromResult(start()));
            var (paxos, options) = (start(), new LockOptions { Timeout = TimeSpan.FromHours(1) });
            await paxos.ReadyAsync().WaitAsync(Patience);
            await InRequestAsync($"lock of the {name}", () => paxos.Lock(name, options).AcquireAsync());
            await InRequestAsync($"election of the {name}", () => paxos.Election(name, options).CampaignAsync("me"));
            await InRequestAsync($"session of the {name}", () => paxos.Registers.OpenSessionAsync(options.Timeout));
            await InRequestAsync($"view of the {name}", () => paxos.Registers.OpenViewAsync<int>(""));
            await InRequestAsync($"update of the {name}", () => paxos.Register<int>(name).UpdateAsync(old => old + 1));
            // The second wait keeps the loop running that the first one has started.
            var first = InRequestAsync($"wait of the {name}", () => paxos.WaitForDecisionAsync(name));
            results.Add(paxos.WaitForDecisionAsync("never"));
            await paxos.DecideAsync(name, "x");
            await first;
        }

        async Task InRequestAsync<T>(string name, Func<Task<T>> call)
        {
            states[name] = new WeakReference(Ambient.Value = new object());
            results.Add((await call().WaitAsync(Patience))!);
            Ambient.Value = name;
        }
    }

    [Fact]
    public async Task No_task_ends_with_an_unobserved_exception_after_its_caller_has_left()
    {
        ConcurrentQueue<Exception> unobserved = [];
        void Note(object? sender, UnobservedTaskExceptionEventArgs e) => unobserved.Enqueue(e.Exception.InnerException!);
        Collect();
        TaskScheduler.UnobservedTaskException += Note;
        try
        {
            await VirtualTime.RunAsync(AbandonCallsAsync);
            SpinWait.SpinUntil(() => Collect() && !unobserved.IsEmpty, Patience);
            Collect();
        }
        finally
        {
            TaskScheduler.UnobservedTaskException -= Note;
        }

        Assert.Equal(["control"], unobserved.Select(e => e is ArithmeticException ? e.Message : $"{e}"));
    }

    [Fact]
    public Task Each_histogram_has_buckets_for_milliseconds() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        await using var held = await cluster["a"].Lock("lock").AcquireAsync();
        List<Instrument> instruments = [];
        using (var listener = new MeterListener { InstrumentPublished = (instrument, _) => instruments.Add(instrument) })
            listener.Start();

        var histograms = instruments.OfType<Histogram<double>>().Where(each => each.Meter.Name == PaxosExtension.MeterName).ToList();
        Assert.Contains(histograms, each => each.Name == "paxos.lease.acquire.duration");
        Assert.All(histograms, each => Assert.Contains(0.001, each.Advice?.HistogramBucketBoundaries ?? []));
    });

    private static bool Collect()
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
        return true;
    }

    private static async Task AbandonCallsAsync()
    {
        await using var cluster = await Simulated.StartAsync();
        IPaxos[] callers = [cluster["a"], cluster.StartApp()];
        await cluster["b"].Lock("taken").AcquireAsync();
        await AbandonAsync(TimeSpan.FromSeconds(1));
        await cluster.CrashAsync("b");
        await cluster.CrashAsync("c");
        await AbandonAsync(TimeSpan.FromMilliseconds(50));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(30));
        // It shows that the test sees an unobserved exception.
        _ = Task.FromException(new ArithmeticException("control"));

        async Task AbandonAsync(TimeSpan after)
        {
            using var source = new CancellationTokenSource(after, VirtualTime.Clock);
            Task[] calls = [.. callers.SelectMany(paxos => CallsOf(paxos, source.Token))];
            await Task.WhenAll(calls)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            Assert.Contains(calls, call => call.IsCanceled);
        }
    }

    private static Task[] CallsOf(IPaxos paxos, CancellationToken ct) =>
    [
        paxos.Register<int>("key").WriteAsync(1, ct),
        paxos.Register<int>("key").ReadAsync(ct),
        paxos.Register<int>("key").WatchAsync(ct: ct).CountAsync(ct).AsTask(),
        .. Enumerable.Range(0, 3).Select(_ => paxos.Register<int>("key").UpdateAsync(old => old + 1, ct: ct)),
        paxos.Registers.OpenViewAsync<int>("", ct: ct),
        paxos.Registers.OpenSessionAsync(TimeSpan.FromSeconds(10), ct),
        paxos.DecideAsync($"name-{VirtualTime.Elapsed.Ticks}", "x", ct),
        paxos.WaitForDecisionAsync("never", ct),
        paxos.ListDecisionsAsync(ct: ct),
        .. Enumerable.Range(0, 10).Select(_ => paxos.Lock("taken").AcquireAsync(ct)),
        paxos.Lock("free").TryAcquireAsync(ct),
        paxos.Election("boss").ObserveAsync(ct).CountAsync(ct).AsTask(),
    ];
}
