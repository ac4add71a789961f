using Paxos.Node.Hosting;

namespace Paxos.Node.Tests.Hosting;

public sealed class StopLimitTests
{
    [Fact]
    public async Task A_node_that_does_not_end_in_time_ends_at_once_and_says_so()
    {
        using var output = new StringWriter();
        var ended = new TaskCompletionSource();
        using var limit = new StopLimit(TimeSpan.FromMilliseconds(10), new NodeLog(output, NodeLog.Text), ended.SetResult);

        Assert.False(ended.Task.IsCompleted);
        limit.Begin();
        limit.Begin();

        await ended.Task.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Contains("longer than 0.01 s (paxos.stop-within)", output.ToString());
    }
}
