namespace Paxos.Protocol.Log;

/// <summary>A command that waits for its outcome, and the copies of it that this node has sent.</summary>
internal sealed class ClientCall(ulong callId, ulong order, Value payload, bool isNumbered)
{
    public ulong CallId { get; } = callId;

    public ulong Order { get; } = order;

    public Value Payload { get; } = payload;

    /// <summary>
    /// True if the command gets a number in the client's own session. False: it has an idempotency key, or belongs to a session of an app.
    /// </summary>
    public bool IsNumbered { get; } = isNumbered;

    /// <summary>See <see cref="Command.Revoke"/>.</summary>
    public ulong Generation { get; set; }

    public Origin? Origin { get; set; }

    /// <summary>The command as it is sent, or null before <see cref="Bind"/>.</summary>
    public Value? Encoded { get; private set; }

    public CommandId Id { get; private set; }

    /// <summary>
    /// The ids of the <see cref="Submit"/> messages with this command that were not refused. The log may contain any of these copies, now
    /// or later.
    /// </summary>
    public List<ulong> OpenTries { get; } = new(1);

    public bool IsCertainlyNotApplied => OpenTries.Count == 0;

    public CallRejection Reason { get; set; } = CallRejection.NoLeader;

    /// <summary>True if this node skipped entries that may have held the command's result.</summary>
    public bool MayHaveMissed { get; set; }

    public bool IsQueued { get; set; }

    public ulong FirstSentMs { get; set; }

    public ulong SentMs { get; set; }

    public ulong PatienceMs { get; set; }

    public int Hops { get; set; }

    public void Bind(Command command)
    {
        Id = CommandId.Of(command);
        Encoded = command.Encode();
    }
}
