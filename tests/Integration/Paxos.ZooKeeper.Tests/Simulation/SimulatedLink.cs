using System.Net;
using Paxos.Verification.Simulation;
using Paxos.ZooKeeper.Server;

namespace Paxos.ZooKeeper.Tests.Simulation;

/// <summary>
/// A connection between a client and a server. Messages arrive in order or not at all. The connection can break, or go silent without that
/// an end notices.
/// </summary>
internal sealed class SimulatedLink(SimulatedMachine machine, SimulatedZooKeeperClient client, LogSimulation world) : IClientLink
{
    private const int MaxTravelUs = 2_000;
    private const int MaxSlowUs = 60_000;

    private readonly List<ClientRequest> arrived = [];
    private (List<ClientRequest> Requests, TaskCompletionSource<bool> Result)? reader;
    private long toServerUs;
    private long toClientUs;
    private bool isSilent;
    private bool isClosed;

    public IPEndPoint Address { get; } = new(IPAddress.Loopback, 1);

    public void FallSilent() => isSilent = true;

    /// <summary>The client sends a request.</summary>
    public void Send(ClientRequest request) => ToServer(() =>
    {
        arrived.Add(request);
        Read();
    });

    /// <summary>The client closes the connection, or it breaks.</summary>
    public void Leave() => ToServer(Close);

    public Task<bool> ReadAllAsync(List<ClientRequest> requests)
    {
        reader = (requests, new TaskCompletionSource<bool>());
        var result = reader.Value.Result.Task;
        Read();
        return result;
    }

    public Task SendAsync(ReadOnlyMemory<byte> frames)
    {
        if (isClosed)
            return Task.FromException(new ObjectDisposedException(nameof(SimulatedLink)));
        var sent = frames.ToArray();
        ToClient(() => client.Receive(this, sent));
        if (world.Random.Next(8) > 0)
            return Task.CompletedTask;
        // The client reads slowly.
        var done = new TaskCompletionSource();
        machine.Soon(done.SetResult, MaxSlowUs);
        return done.Task;
    }

    public void Start(Func<Task> work) => machine.Soon(() => _ = work());

    public void Close()
    {
        if (isClosed)
            return;
        isClosed = true;
        ToClient(() => client.OnClosed(this));
        machine.Soon(Read);
    }

    private void Read()
    {
        if (reader is not var (requests, result) || (arrived.Count == 0 && !isClosed))
            return;
        reader = null;
        requests.AddRange(arrived);
        arrived.Clear();
        result.SetResult(!isClosed);
    }

    private void ToServer(Action what)
    {
        toServerUs = Arrival(toServerUs);
        world.Schedule.At(toServerUs, () =>
        {
            if (isSilent)
                return;
            if (machine.IsRunning)
                machine.Soon(what, maxDelayUs: 1);
            else
                ToClient(() => client.OnClosed(this));
        });
    }

    private void ToClient(Action what)
    {
        toClientUs = Arrival(toClientUs);
        world.Schedule.At(toClientUs, () =>
        {
            if (!isSilent)
                what();
        });
    }

    private long Arrival(long last) =>
        Math.Max(last, world.Schedule.NowUs + world.Random.Next(world.Random.Next(20) == 0 ? MaxSlowUs : MaxTravelUs));
}
