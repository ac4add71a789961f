using Akka.Actor;
using Akka.Routing;

namespace Paxos.TestKit.Runtime;

/// <summary>A message for an actor of another process, which the faults have not let through yet.</summary>
/// <param name="Send">Hands it to the network.</param>
internal sealed record ActorMessage(string From, string To, object Message, Action Send)
{
    /// <summary>Returns the message, and then the content of each envelope, such as those of sharding and of topics.</summary>
    public static IEnumerable<object> LayersOf(object? message)
    {
        for (; message is not null; message = (message as IWrappedMessage)?.Message ?? (message as RouterEnvelope)?.Message)
            yield return message;
    }
}
