using System.Reflection;
using Akka.Actor;
using Paxos.Actors.Messaging;

namespace Paxos.Coordination.Messaging;

/// <summary>The sender of a <see cref="HoldRequest"/>, which is an actor or an Ask. It gets one answer.</summary>
internal sealed class Requester(IActorRef sender, HoldRequest request, GatewayContext gateway)
{
    private readonly Type? askType = AskTypeOf(sender.GetType());

    public IActorRef Sender => sender;

    public bool IsAsk => askType is not null;

    /// <summary>The task that the caller of the Ask awaits. It is null for an actor, and if Akka.NET keeps the task elsewhere.</summary>
    /// <remarks>
    /// Only this task knows whether the grant or the timeout came first, because a death watch reports both alike. Akka.NET does not expose
    /// it, so its source is found by its type.
    /// </remarks>
#pragma warning disable RS0030 // Akka.NET does not expose the task of an Ask.
    public Task? Ask => field ??= askType?.GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
        .Where(each => each.FieldType == typeof(TaskCompletionSource<>).MakeGenericType(askType.GenericTypeArguments))
        .Select(each => (Task?)each.FieldType.GetProperty(nameof(TaskCompletionSource.Task))!.GetValue(each.GetValue(sender)))
        .FirstOrDefault();
#pragma warning restore RS0030

    /// <summary>Returns false if the Ask has not taken the grant, because it has ended or expects another type.</summary>
    public bool TryGrant(Granted granted)
    {
        if (Ask is { IsCompleted: true })
            return false;
        // An Ask completes its task within Tell.
        gateway.Tell(sender, request, granted);
        return Ask is null or { IsCompletedSuccessfully: true };
    }

    // An Ask would return a RequestFailed, and its caller would go on as if it had the grant.
    public void Fail(Exception cause)
    {
        if (!IsAsk)
            gateway.Tell(sender, request, new RequestFailed(request, cause));
        else if (Ask is not { IsCompleted: true })
            sender.Tell(new Status.Failure(cause));
    }

    private static Type? AskTypeOf(Type? type) =>
        type is null || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(FutureActorRef<>))
            ? type
            : AskTypeOf(type.BaseType);
}
