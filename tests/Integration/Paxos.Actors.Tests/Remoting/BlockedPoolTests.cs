namespace Paxos.Actors.Tests.Remoting;

// The test blocks the thread pool of the whole process.
[CollectionDefinition(nameof(BlockedPoolTests), DisableParallelization = true)]
[Collection(nameof(BlockedPoolTests))]
public sealed class BlockedPoolTests
{
    private const int Blockers = 1000;

    [Fact]
    public async Task Remoting_goes_on_while_the_app_blocks_the_thread_pool()
    {
        await using var app = new Party();
        await using var other = new Party("""akka.actor.deployment."/echo".dispatcher = akka.io.pinned-dispatcher""");
        var (arrived, released, blocking) = (new ManualResetEventSlim(), new ManualResetEventSlim(), 0);
        other.Start("echo", message =>
        {
            if (message is "while blocked")
                arrived.Set();
            return message;
        });
        var echo = app.System.ActorSelection($"{other.Address}/user/echo");
        await Party.ReachedAsync(echo);

        try
        {
            for (var i = 0; i < Blockers; i++)
                ThreadPool.UnsafeQueueUserWorkItem(_ => Block(), state: null);
            echo.Tell("while blocked");
            Assert.True(arrived.Wait(TimeSpan.FromSeconds(60)));
            Assert.InRange(Volatile.Read(ref blocking), 0, Blockers - 1);
        }
        finally
        {
            released.Set();
        }

        void Block()
        {
            Interlocked.Increment(ref blocking);
            released.Wait();
        }
    }
}
