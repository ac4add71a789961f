using Akka.Actor;
using Paxos.Actors.Exceptions;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>A call of this app that has no reply yet. This object never leaves the process.</summary>
/// <param name="mayRepeat">True if the call may run twice, so that it can be sent to another member.</param>
/// <param name="isLimited">False: the limits of calls in progress do not apply. Otherwise an overload could end a session.</param>
internal sealed class PendingCall(Proto.Call call, bool mayRepeat, bool isLimited = true) : INoSerializationVerificationNeeded
{
    private readonly TaskCompletionSource<Proto.Reply> done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Proto.Call Call => call;

    public bool MayRepeat => mayRepeat;

    public bool IsLimited => isLimited;

    /// <inheritdoc cref="Log.CallOptions.IsRenewal"/>
    public bool IsRenewal { get; init; }

    /// <summary>If it is canceled, the call belongs to a cluster that the client has left.</summary>
    public CancellationToken ClusterLeft { get; init; }

    public int Bytes { get; } = call.CalculateSize();

    public Task<Proto.Reply> Done => done.Task;

    /// <summary>The member that the call was last sent to. Null: the call has not been sent yet.</summary>
    public Address? SentTo { get; set; }

    public bool IsWaiting { get; set; }

    /// <summary>True if the call was sent more than once. If one member did not apply it, another member may still have done so.</summary>
    public bool WasRepeated { get; set; }

    /// <summary>True if the call is a command or a decision. Without an answer, it is unknown whether such a call was applied.</summary>
    public bool Changes => call.CallCase is Proto.Call.CallOneofCase.Command
        or Proto.Call.CallOneofCase.MachineCommand
        or Proto.Call.CallOneofCase.SessionCommand
        or Proto.Call.CallOneofCase.Decide;

    public void Complete(Proto.Reply reply) => done.TrySetResult(reply);

    public void Cancel(CancellationToken ct) => done.TrySetCanceled(ct);

    public void Fail(PaxosException reason) => done.TrySetException(reason);
}
