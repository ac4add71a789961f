using Akka.Actor;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Limits;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Remoting.Sockets;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Reception;

/// <summary>
/// Collects the replies for one caller. Any thread may add a reply. The first one wakes the receptionist, which sends all replies that wait
/// by then in one message.
/// </summary>
/// <param name="memory">Counts the replies until Akka.Remote sends them.</param>
internal sealed class ReplyBox(IActorRef receptionist, IActorRef caller, ulong number, SharedBuffer.Part memory, PortCounts counts)
    : INoSerializationVerificationNeeded
{
    private const string Limit = "max-reply-bytes";

    private readonly Lock gate = new();
    private readonly SharedBuffer.Part memory = memory;
    private readonly SendQueue unsent = new(memory);

    // The commands of sessions that are not answered yet.
    private readonly HashSet<ulong> running = [];
    private Queue<WaitingReply> waiting = new();
    private Queue<WaitingReply> sending = new();

    public IActorRef Caller => caller;

    public ulong Number => number;

    public bool IsFull => memory.IsFull;

    /// <summary>The largest reply that fits the frames of both ends. Remoting would drop a larger one.</summary>
    public uint MaxBytes { get; init; } = uint.MaxValue;

    /// <summary>The number of calls that are not answered yet. Only the receptionist uses it.</summary>
    public int Open { get; set; }

    /// <summary>The number of the last message with calls that arrived from the caller. Only the receptionist uses it.</summary>
    public ulong Taken { get; set; }

    /// <summary>Returns false if a command of a session with this id is in progress.</summary>
    public bool TryBegin(ulong id)
    {
        lock (gate)
            return running.Add(id);
    }

    /// <summary>Adds the answer to a read, or a refusal if the answer is large and too many bytes wait.</summary>
    public void AddRead(Proto.Reply reply) => Add(
        reply.CalculateSize() > MaxBytes ? Failed(reply.Id, new ArgumentException($"The answer {WhyTooLarge(reply)}"))
        : reply.Result.Length > SendQueue.SmallBytes && IsFull ? Failed(reply.Id, Refuse())
        : reply);

    /// <summary>
    /// Adds the result of a command that is applied. Calls are admitted before the size of their results is known, so a large result is
    /// left out if the limit is reached.
    /// </summary>
    public void AddResult(Proto.Reply reply)
    {
        var loss = reply.CalculateSize() > MaxBytes ? WhyTooLarge(reply)
            : reply.Result.Length > SendQueue.SmallBytes && memory.TotalLoad >= 1 && IsFull
                ? $"was dropped because of a memory limit. {Refuse().Message}"
                : null;
        Add(loss is null ? reply : Failed(reply.Id, new OutcomeUnknownException($"The command was applied, but its result {loss}")));
    }

    /// <summary>Counts a read that is refused because the box is full, and returns its error.</summary>
    public NotAppliedException Refuse()
    {
        counts.RefusalsOf(PortCounts.Nodes, Limit).Add();
        return new(NotAppliedReason.Overloaded, $"The member's reply buffer is full ({PortLimits.Path}.{Limit}). Try again later.");
    }

    public void Add(Proto.Reply reply)
    {
        var bytes = reply.CalculateSize();
        lock (gate)
        {
            running.Remove(reply.Id);
            waiting.Enqueue(new WaitingReply(reply, bytes, unsent.Add(bytes)));
            if (waiting.Count > 1)
                return;
        }
        receptionist.Tell(this, ActorRefs.NoSender);
    }

    public void Send(bool isServing)
    {
        lock (gate)
            (waiting, sending) = (sending, waiting);
        Open -= sending.Count;
        while (Batches.Next(sending, static item => item.Bytes) is { Count: > 0 } batch)
        {
            var content = new Proto.Replies { Caller = number, IsServing = isServing, Taken = Taken };
            foreach (var each in batch)
                content.Items.Add(each.Reply);
            var position = batch[^1].Position;
            // No serializer reports a message to a caller in this actor system.
            if (caller.Path.Address.HasLocalScope)
                position.OnSent();
            caller.Tell(new Replies(content) { Position = position }, receptionist);
        }
    }

    /// <summary>Stops counting the replies of this box. The last ones for a caller that is gone are never reported as sent.</summary>
    public void Close() => memory.Close();

    private static Proto.Reply Failed(ulong id, Exception failure) => new() { Id = id, Failed = CallFailure.ToProto(failure) };

    private string WhyTooLarge(Proto.Reply reply) =>
        $"has {reply.CalculateSize()} bytes, and a client gets at most {MaxBytes} ({RemotingCheck.FrameSetting} of both ends).";

    private readonly record struct WaitingReply(Proto.Reply Reply, int Bytes, SendQueue.Position Position);

    /// <summary>Runs a call, and adds its reply or its failure.</summary>
    public async Task AnswerAsync(ulong id, Func<Task<Proto.Reply>> ask)
    {
        Proto.Reply reply;
        try
        {
            reply = await ask().ConfigureAwait(false);
            reply.Id = id;
        }
        catch (Exception e)
        {
            reply = Failed(id, e);
        }
        // Of these calls, only a range has a result. Decisions and pages of watches are never refused.
        AddRead(reply);
    }
}
