using System.Runtime.CompilerServices;
using Paxos.Actors.Node;
using Paxos.Protocol;

namespace Paxos.Actors.Tests.Log;

public sealed class LogTrafficTests
{
    [Fact]
    public void It_includes_every_message_of_the_log_and_no_other()
    {
        var messages = typeof(Message).Assembly.GetTypes().Concat(typeof(LogTraffic).Assembly.GetTypes())
            .Where(type => type.IsSubclassOf(typeof(Message)) && !type.IsAbstract)
            .ToList();

        Assert.Contains(typeof(Protocol.Log.Submit), messages);
        Assert.Equal(
            messages.Where(type => type.Namespace is "Paxos.Protocol.Log" or "Paxos.Protocol.MultiPaxos" or "Paxos.Protocol.Raft"),
            messages.Where(type => LogTraffic.Includes((Message)RuntimeHelpers.GetUninitializedObject(type))));
    }
}
