using System.Net;
using Microsoft.Extensions.Time.Testing;
using Paxos.Node.Http;

namespace Paxos.Node.Tests.Http;

public sealed class RequestRateTests
{
    [Theory]
    [InlineData(0, false)]
    [InlineData(999, false)]
    [InlineData(1000, true)]
    [InlineData(86_400_000, true)]
    public void A_client_at_its_limit_is_admitted_in_the_next_second_and_does_not_stop_others(int laterMs, bool isAdmitted)
    {
        var time = new FakeTimeProvider();
        var rate = new RequestRate(maxPerSecond: 2, time);
        Assert.Equal([true, true, false], Enumerable.Range(0, 3).Select(_ => rate.TryAdd(IPAddress.Parse("192.0.2.1"))));

        time.Advance(TimeSpan.FromMilliseconds(laterMs));

        Assert.True(rate.TryAdd(IPAddress.Parse("192.0.2.2")));
        Assert.Equal([isAdmitted, isAdmitted, false], Enumerable.Range(0, 3).Select(_ => rate.TryAdd(IPAddress.Parse("192.0.2.1"))));
    }
}
