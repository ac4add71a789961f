using System.Threading.Channels;

namespace Paxos.TestKit.AkkaCluster.Shims;

[ShimsOf("System.Threading.Channels.Channel")]
internal static class ChannelShims
{
    [PerRun]
    public static Channel<T> CreateUnbounded<T>() =>
        Simulation.Current is null ? Channel.CreateUnbounded<T>() : new VirtualChannel<T>(Channel.CreateUnbounded<T>(), int.MaxValue);

    [PerRun]
    public static Channel<T> CreateUnbounded<T>(UnboundedChannelOptions options) =>
        Simulation.Current is null ? Channel.CreateUnbounded<T>(options) : CreateUnbounded<T>();

    [PerRun]
    public static Channel<T> CreateBounded<T>(int capacity) =>
        Simulation.Current is null ? Channel.CreateBounded<T>(capacity) : CreateBounded<T>(new BoundedChannelOptions(capacity));

    [PerRun]
    public static Channel<T> CreateBounded<T>(BoundedChannelOptions options) => CreateBounded<T>(options, itemDropped: null);

    [PerRun]
    public static Channel<T> CreateBounded<T>(BoundedChannelOptions options, Action<T>? itemDropped)
    {
        var real = Channel.CreateBounded(options, itemDropped);
        return Simulation.Current is null || options.Capacity == 0
            ? real
            : new VirtualChannel<T>(real, options.FullMode == BoundedChannelFullMode.Wait ? options.Capacity : int.MaxValue);
    }
}
