using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Paxos.Actors;
using Paxos.Actors.Platforms;

namespace Paxos.Coordination.Tests;

/// <summary>In real time, because virtual time has only one thread. A test must not block the pool, so it checks who runs what.</summary>
public sealed class LossWithoutPoolSpec
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Alarms_do_not_use_the_pool_and_do_not_wait_for_each_other()
    {
        using var all = new Meeting(20);
        for (var i = 0; i < 20; i++)
            Alarm.Once(TimeProvider.System, TimeSpan.FromMilliseconds(i % 3), all.Arrive);
        await all.AssertNoneUsedThePoolAsync();
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task All_holders_hear_of_their_loss_without_the_pool_although_each_blocks()
    {
        var port = FreePorts.Take(1)[0];
        using var directory = new TemporaryDirectory();
        var member = Start(port, $$"""paxos { node = a, bootstrap = on, data-dir = "{{directory.Path.Replace('\\', '/')}}" }""");
        var app = Start(0, $"paxos.client.contacts = [\"127.0.0.1:{port}\"]");
        try
        {
            await PaxosExtension.For(member).ReadyAsync().WaitAsync(Patience);
            var (paxos, timeout) = (PaxosClient.For(app), TimeSpan.FromSeconds(6));
            await paxos.ReadyAsync().WaitAsync(Patience);
            var times = new TimeoutSettings(timeout / 6, timeout, Patience);
            var lease = new PaxosLease(new LeaseSettings("lease", "app", times, Config.Empty), (ExtendedActorSystem)app);
            using var all = new Meeting(4);
            Assert.True(await lease.Acquire(_ => all.Arrive()));
            CancellationToken[] tokens =
            [
                (await paxos.Lock("lock", new() { Timeout = timeout }).AcquireAsync()).Lost,
                (await paxos.Election("election", new() { Timeout = timeout }).CampaignAsync("app")).Lost,
                (await paxos.Registers.OpenSessionAsync(timeout)).Ended,
            ];
            foreach (var token in tokens)
            {
                CancellationTokenSource.CreateLinkedTokenSource(token).Token.Register(all.Arrive);
                token.Register(() => throw new InvalidOperationException("This must not end the process."));
            }
            await member.Terminate();
            await all.AssertNoneUsedThePoolAsync();
        }
        finally
        {
            await Task.WhenAll(member.Terminate(), app.Terminate());
        }
    }

    internal static ActorSystem Start(int port, string settings) => ActorSystem.Create("paxos", ConfigurationFactory.ParseString($$"""
        akka { loglevel = OFF, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} } }
        {{(port == 0 ? "" : $"paxos.members.a.address = \"127.0.0.1:{port}\"")}}
        {{settings}}
        """).WithFallback(PaxosExtension.RemotingConfig()));

    /// <summary>Blocks each callback until all have begun.</summary>
    private sealed class Meeting(int count) : IDisposable
    {
        private readonly TaskCompletionSource complete = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int arrived;
        private int onPool;

        public void Arrive()
        {
            Interlocked.Add(ref onPool, Thread.CurrentThread.IsThreadPoolThread ? 1 : 0);
            if (Interlocked.Increment(ref arrived) == count)
                complete.TrySetResult();
            complete.Task.Wait();
        }

        public async Task AssertNoneUsedThePoolAsync()
        {
            await complete.Task.WaitAsync(Patience);
            Assert.Equal(0, onPool);
        }

        public void Dispose() => complete.TrySetResult();
    }
}
