using Akka.Actor;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Clients;

/// <summary>A call of this app that has no reply yet. This object never leaves the process.</summary>
/// <param name="mayRepeat">True if the call may run twice, so that it can be sent to another member.</param>
/// <param name="isLimited">
/// False for the library's own calls, which stand outside the limits of calls in progress. Otherwise an overload could end a session, and
/// many sessions could use up the app's calls.
/// </param>
internal sealed class PendingCall(Proto.Call call, bool mayRepeat, bool isLimited = true) : INoSerializationVerificationNeeded
{
    private static readonly Proto.Reply NoEvents = new();

    private readonly TaskCompletionSource<Proto.Reply> done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Proto.Call Call => call;

    /// <summary>True if the call may be sent to another member, because it may run twice or the log applies one copy.</summary>
    public bool MayRepeat => mayRepeat || call.IsNumbered;

    /// <summary>True if only its idempotency key keeps the call from being applied twice. See <see cref="CallSender.Fresh"/>.</summary>
    public bool ReliesOnKey => call is { IsNumbered: false, IdempotencyKey: not "" };

    /// <summary>True if a second member may get a copy while the first one works on the call. A retirement may rightly take long.</summary>
    public bool MayHedge => MayRepeat && !ReliesOnKey && call.Retire is null && SentTo is not null && !Done.IsCompleted;

    /// <summary>Set when the client's actor takes the call.</summary>
    public ServiceRoute Route { get; set; } = null!;

    public bool IsLimited => isLimited;

    /// <inheritdoc cref="Log.CallOptions.IsRenewal"/>
    public bool IsRenewal { get; init; }

    /// <inheritdoc cref="Log.CallOptions.FreshUntilMs"/>
    public long? FreshUntilMs { get; init; }

    public int Bytes { get; } = call.CalculateSize();

    public Task<Proto.Reply> Done => done.Task;

    /// <summary>The member that the call was last sent to. Null: the call has not been sent, or every copy was refused.</summary>
    public Address? SentTo { get; set; }

    /// <summary>Null if the call has not been sent, or at first only as an additional copy.</summary>
    public Address? FirstSentTo { get; set; }

    /// <summary>When the first copy left.</summary>
    public TimeSpan SentAt { get; set; }

    /// <summary>When the call is to be sent to another member. Null: its member is expected to answer.</summary>
    public TimeSpan? RepeatAt { get; set; }

    /// <summary>The members that have an additional copy, see <see cref="OverdueCalls"/>.</summary>
    public HashSet<Address> CopiedTo => field ??= [];

    /// <summary>True if a copy of the call tests another member for the whole route.</summary>
    public bool IsProbe { get; private set; }

    /// <summary>True if the call continues something that only its member has.</summary>
    public bool IsWatch => WatchId is not null || call.CallCase is Proto.Call.CallOneofCase.Wait;

    /// <summary>The id of the watch, or of the set of idle watches, whose events the call asks for. Null: there is none.</summary>
    public ulong? WatchId => (call.Watch ?? call.MachineWatch?.Next)?.Id ?? call.Idle?.Id;

    public bool IsOfDecision => call.CallCase is Proto.Call.CallOneofCase.Decide or Proto.Call.CallOneofCase.Read;

    public bool IsWaiting { get; set; }

    /// <summary>The number of copies that were sent and not refused. Each of them may be applied.</summary>
    public int Copies { get; set; }

    /// <summary>The last member that has got a copy while the first one was still expected to answer, or null.</summary>
    public (Address Member, TimeSpan At)? Hedge { get; set; }

    /// <summary>The last refusal. The call ends with it if no other answer comes.</summary>
    public Proto.Reply? Refusal { get; set; }

    /// <summary>Until then, a refused call waits for a better member. Null: no member has refused it.</summary>
    public TimeSpan? SearchUntil { get; set; }

    /// <summary>True if the call is a command or a decision. Without an answer, it is unknown whether such a call was applied.</summary>
    public bool Changes => call.CallCase is Proto.Call.CallOneofCase.Command
        or Proto.Call.CallOneofCase.MachineCommand
        or Proto.Call.CallOneofCase.SessionCommand
        or Proto.Call.CallOneofCase.Decide
        || call.Retire is { DryRun: false };

    /// <summary>Returns true if the member is to get an additional copy. Each member gets a call once.</summary>
    public bool TryCopy(Address member) => SentTo != member && CopiedTo.Add(member);

    /// <inheritdoc cref="TryCopy"/>
    public bool TryProbe(Address member)
    {
        if (!TryCopy(member))
            return false;
        IsProbe = true;
        return true;
    }

    /// <summary>Ends a call whose member no longer has its watch.</summary>
    /// <remarks>A watch gets a reply without events. Thousands may move at once, and an exception for each would stall the app.</remarks>
    public void LoseWatch() =>
        done.TrySetResult(WatchId is null ? new() { Failed = CallFailure.ToProto(new WatchLostException()) } : NoEvents);

    /// <summary>Ends the call with a member's reply. A refusal of one copy says nothing about the others.</summary>
    public void Complete(Proto.Reply reply)
    {
        if (Copies > 0 && Changes && reply.Failed is { } failed && IsOfOneCopy(failed))
        {
            Fail(new OutcomeUnknownException(
                $"The call was sent to two members. One did not apply it: {failed.Message} The other one may have applied it."));
        }
        else if (reply.Failed is { } lost && CallFailure.IsWatchLost(lost))
        {
            LoseWatch();
        }
        else
        {
            done.TrySetResult(reply);
        }
    }

    /// <summary>Returns true if the failure says that one copy was not applied, and nothing about the others.</summary>
    /// <remarks>The log refuses every later copy of a revoked write, and would have answered with the result of an earlier one.</remarks>
    public bool IsOfOneCopy(Proto.CallFailed failed) => !(call.IsNumbered && failed.RevokedThrough > 0)
        && CallFailure.FromProto(failed) is NotAppliedException or SessionExpiredException or ArgumentException
            or RetirementRefusedException;

    public void Cancel(CancellationToken ct) => done.TrySetCanceled(ct);

    /// <remarks>The failure is a reply, so that a caller who repeats the call needs no exception.</remarks>
    public void Fail(PaxosException reason) => done.TrySetResult(new() { Failed = CallFailure.ToProto(reason) });
}
