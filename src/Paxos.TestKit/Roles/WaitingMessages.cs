using Paxos.Protocol;

namespace Paxos.TestKit.Roles;

/// <summary>The messages from one role to another that wait until the spec delivers or loses them. Any thread may use it.</summary>
internal sealed class WaitingMessages(NodeId from, NodeId to)
{
    private readonly Lock gate = new();
    private readonly List<Message> messages = [];
    private TaskCompletionSource arrival = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Add(Message message)
    {
        lock (gate)
        {
            messages.Add(message);
            arrival.SetResult();
            arrival = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Removes the oldest message of this type, and waits for one if there is none.</summary>
    /// <exception cref="TimeoutException">None has arrived in time.</exception>
    public async Task<TMessage> TakeAsync<TMessage>(TimeSpan within)
        where TMessage : Message
    {
        using var deadline = new CancellationTokenSource(within);
        while (true)
        {
            Task next;
            lock (gate)
            {
                if (messages.FindIndex(message => message is TMessage) is >= 0 and var index)
                {
                    var oldest = (TMessage)messages[index];
                    messages.RemoveAt(index);
                    return oldest;
                }
                if (deadline.IsCancellationRequested)
                {
                    throw new TimeoutException($"{from} has sent no {typeof(TMessage).Name} to {to} within {within.TotalSeconds} s. "
                        + $"These messages wait in that direction: {(messages.Count == 0 ? "none" : string.Join(", ", messages))}.");
                }
                next = arrival.Task;
            }
            await next.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
