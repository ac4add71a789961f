using Akka;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Platforms;

namespace Paxos.Actors;

/// <summary>Starts the listeners of a node, such as the ZooKeeper server, and ends them with its actor system.</summary>
internal sealed class NodeListeners(PaxosExtension paxos)
{
    public List<Task<IAsyncDisposable>> Start(PaxosSetup setup)
    {
        var ending = new CancellationTokenSource();
        var starting = setup.Listeners.Select(start => Task.Run(() => StartAsync(start, ending.Token)).MayBeAbandoned()).ToList();
        CoordinatedShutdown.Get(paxos.System).AddTask(CoordinatedShutdown.PhaseServiceUnbind, "paxos-listeners", async () =>
        {
            await ending.CancelAsync().ConfigureAwait(false);
            foreach (var listener in starting)
                await EndAsync(listener).ConfigureAwait(false);
            return Done.Instance;
        });
        return starting;
    }

    private async Task<IAsyncDisposable> StartAsync(
        Func<PaxosExtension, CancellationToken, Task<IAsyncDisposable>> start, CancellationToken ct)
    {
        try
        {
            return await start(paxos, ct).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            paxos.Logger.Error("A listener could not start: {0}", e.Message);
            throw;
        }
    }

    private async Task EndAsync(Task<IAsyncDisposable> listener)
    {
        await ((Task)listener).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!listener.IsCompletedSuccessfully)
            return;
        try
        {
            await (await listener.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            paxos.Logger.Error(e, "A listener could not be stopped.");
        }
    }
}
