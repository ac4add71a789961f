using Akka.Event;
using Paxos.Actors;
using Paxos.Actors.Reports;
using Paxos.Node.Hosting;

namespace Paxos.Node.Tests.Hosting;

public sealed class ConsoleLoggerTests
{
    [Fact]
    public void The_console_leaves_the_readiness_to_the_narrator()
    {
        var wait = new Info("node", typeof(ReadinessLog), "Not ready yet.");
        Assert.False(ConsoleLogger.Prints(wait));
        Assert.True(ConsoleLogger.Shows(wait));
        Assert.True(ConsoleLogger.Prints(new Info("node", typeof(PaxosExtension), "Another line.")));
    }
}
