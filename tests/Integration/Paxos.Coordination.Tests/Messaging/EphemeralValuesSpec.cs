using Paxos.Coordination.Messaging;
using static Paxos.Coordination.Tests.GatewayApp;

namespace Paxos.Coordination.Tests;

public sealed class EphemeralValuesSpec
{
    [Theory]
    [InlineData("client", 100, new[] { 0, 1, 100 })]
    [InlineData("member", 0, new[] { 0, 1, 0 })]
    [InlineData("member", 1, new[] { 0, 1 })]
    public Task A_key_writes_only_the_newest_value_that_waits(string caller, int last, int[] written) => RunAsync(caller, async app =>
    {
        List<object> news = [];
        var holder = app.Start(_ => { }, (_, message) => news.Add(message));
        app.Gateway.Tell(new PutEphemeral<int>(Name, 0, holder), holder);
        await SleepAsync(1);
        List<int> seen = [];
        using var ending = new CancellationTokenSource();
        var watching = WatchAsync();
        await SleepAsync(1);
        foreach (var node in app.Cluster.Names)
            app.Cluster.DiskOf(node).Slow(TimeSpan.FromMilliseconds(20));

        foreach (var value in Enumerable.Range(1, 99).Append(last))
            app.Gateway.Tell(new PutEphemeral<int>(Name, value, holder), holder);
        await SleepAsync(1);

        Assert.Equal(written, seen);
        Assert.DoesNotContain(news, each => each is GrantLost);
        await ending.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watching);

        async Task WatchAsync()
        {
            await foreach (var change in app.Other.Registers.WatchAsync(Name, isPrefix: false, ct: ending.Token))
            {
                if (change.Value is { } value)
                    seen.Add(int.Parse(value.Span, provider: null));
            }
        }
    });
}
