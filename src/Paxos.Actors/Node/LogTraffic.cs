using Paxos.Actors.Log;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Multi = Paxos.Protocol.MultiPaxos;
using RaftCore = Paxos.Protocol.Raft;

namespace Paxos.Actors.Node;

/// <summary>The messages that go to the roles of a log.</summary>
internal static class LogTraffic
{
    public static bool Includes(Message message) => IsOfMultiPaxos(message) || IsOfRaft(message) || IsOfBoth(message);

    private static bool IsOfMultiPaxos(Message message) =>
        message is Multi.Accept or Multi.Accepted or Multi.Chosen or Multi.Prepare or Multi.Promise or Multi.Nack or Multi.Learned
            or Multi.Confirm or Multi.Confirmed or Multi.TakeOver or Multi.Observe or Multi.Observed;

    private static bool IsOfRaft(Message message) =>
        message is RaftCore.AppendEntries or RaftCore.Answer or RaftCore.Heartbeat or RaftCore.PreVote or RaftCore.PreVoted
            or RaftCore.RequestVote or RaftCore.InstallSnapshot or RaftCore.TimeoutNow or RaftCore.LeaderWanted;

    private static bool IsOfBoth(Message message) =>
        message is Submit or ConfirmRead or ReadConfirmed or Refused or Reconfigure or Transfer or Resign or LeaderIs or Entries or Trim
            or WhenApplied or Applied or InForce or Due or Missing or LogIsRead or Kept or Fetch or Trimmed or FetchSnapshot
            or SnapshotChunk or Vouch or ReadRoute or Reinstate
        || LogRouter.IsAboutReplica(message);
}
