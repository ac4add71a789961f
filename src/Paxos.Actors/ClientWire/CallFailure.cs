using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.ClientWire;

/// <summary>Converts the exceptions of calls to numbers on the wire, and back. The numbers must never change.</summary>
internal static class CallFailure
{
    /// <summary>Begins a member's message for an unknown machine. It must never change, because clients recognize it.</summary>
    public const string NotHosted = "This member hosts no state machine";

    // The exception of an app's state machine may quote a whole command.
    private const int MaxMessageLength = 64 * 1024;

    private const uint Invalid = 1;
    private const uint Unknown = 2;
    private const uint SessionExpired = 3;
    private const uint KeyConflict = 4;
    private const uint CommandFailed = 5;
    private const uint WatchLost = 6;
    private const uint Retired = 7;
    private const uint RetirementRefused = 8;

    // The value of the NotAppliedReason is added to this number.
    private const uint NotApplied = 100;

    public static Proto.CallFailed ToProto(Exception failure) => new()
    {
        Message = failure.Message.Length > MaxMessageLength ? $"{failure.Message[..MaxMessageLength]}…" : failure.Message,
        ExceptionType = (failure as CommandFailedException)?.ExceptionType ?? "",
        RevokedThrough = (failure as RevokedException)?.Through ?? 0,
        RefusesNumber = failure is NumberRefusedException,
        Failure = failure switch
        {
            NumberRefusedException => NotApplied + (uint)NotAppliedReason.NoQuorum,
            RevokedException => NotApplied + (uint)NotAppliedReason.Overloaded,
            NotAppliedException e => NotApplied + (uint)e.Reason,
            SessionExpiredException => SessionExpired,
            KeyConflictException => KeyConflict,
            CommandFailedException => CommandFailed,
            WatchLostException => WatchLost,
            DecisionRetiredException => Retired,
            RetirementRefusedException => RetirementRefused,
            ArgumentException or FormatException => Invalid,
            _ => Unknown,
        },
    };

    public static bool IsWatchLost(Proto.CallFailed failed) => failed.Failure == WatchLost;

    public static bool LacksMachine(Proto.CallFailed failed) =>
        failed.Failure == Invalid && failed.Message.StartsWith(NotHosted, StringComparison.Ordinal);

    /// <summary>Returns true if the member has not applied the call for a reason that another member may not have.</summary>
    public static bool IsOfMember(Proto.CallFailed failed) => LacksMachine(failed) || FromProto(failed)
        is NotAppliedException { Reason: NotAppliedReason.NoQuorum or NotAppliedReason.NotMember or NotAppliedReason.Forming };

    /// <summary>Returns true if the failure is the result of the call, which every member would give.</summary>
    public static bool IsResult(Proto.CallFailed failed) => failed.Failure is CommandFailed or KeyConflict or Retired;

    public static Exception FromProto(Proto.CallFailed failed) => failed.Failure switch
    {
        _ when failed.RevokedThrough > 0 => new RevokedException(failed.RevokedThrough),
        Invalid => new ArgumentException(failed.Message),
        SessionExpired => new SessionExpiredException(failed.Message),
        KeyConflict => new KeyConflictException(failed.Message),
        CommandFailed => new CommandFailedException(failed.Message) { ExceptionType = failed.ExceptionType is "" ? null : failed.ExceptionType },
        WatchLost => new WatchLostException(),
        Retired => new DecisionRetiredException(failed.Message),
        RetirementRefused => new RetirementRefusedException(failed.Message),
        >= NotApplied when Enum.IsDefined((NotAppliedReason)(failed.Failure - NotApplied)) =>
            new NotAppliedException((NotAppliedReason)(failed.Failure - NotApplied), failed.Message),
        // A later version may send a number that this one does not know. The outcome of the call is then unknown.
        _ => new OutcomeUnknownException(failed.Message),
    };
}

/// <summary>A group takes no numbered writes at this member yet. The client waits, and keeps the number.</summary>
internal sealed class NumberRefusedException(string message) : Exception(message);

/// <summary>
/// The member no longer knows the watch. The client then opens a new one at the same position, so no app sees this exception.
/// </summary>
internal sealed class WatchLostException() : Exception("The watch is not open here.");
