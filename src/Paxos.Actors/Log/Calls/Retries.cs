using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Log;

/// <summary>Says which failures may pass, so that the library repeats its own call after them.</summary>
internal static class Retries
{
    /// <summary>Returns false if a retry cannot help: the request is wrong, a permission is missing, or the process has ended.</summary>
    /// <param name="caller">Null: an app's own implementation of the calls.</param>
    /// <param name="waitsForRoom">True for an actor's standing request, because nobody would repeat it after a full quota.</param>
    /// <param name="waitsForStart">False if the caller can go to another node, instead of waiting for one that is forming.</param>
    /// <param name="isOfSession">True if the call names a session, whose end is final. The node replaces its own session.</param>
    public static bool MayPass(
        Exception failure, SessionContext? caller, bool waitsForRoom = false, bool waitsForStart = true, bool isOfSession = false) =>
        caller?.Stopped.IsCancellationRequested != true && failure switch
        {
            // A client finds another member, but a failed node never serves again.
            NotAppliedException { Reason: NotAppliedReason.NotMember } => caller?.IsMember != true,
            NotAppliedException { Reason: NotAppliedReason.Forbidden } => false,
            NotAppliedException { Reason: NotAppliedReason.QuotaExceeded } => waitsForRoom,
            NotAppliedException { Reason: NotAppliedReason.Forming } => waitsForStart,
            SessionExpiredException => !isOfSession,
            _ => failure is NotAppliedException or OutcomeUnknownException,
        };
}
