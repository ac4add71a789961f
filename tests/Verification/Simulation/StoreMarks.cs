namespace Paxos.Verification.Simulation;

internal static class StoreMarks
{
    public const string Answered = "the store answered for a closed instance";
    public const string FloorRaised = "an idle promise became the floor";
    public const string PromiseWritten = "a promise had its own event";
    public const string PromiseInBlock = "a block of ballots covered a promise";
    public const string Abandoned = "a voter proposed an abandoned value";
    public const string HandedOverAgain = "a chosen value was handed to the learner again";
    public const string HalfCompacted = "the acceptor of decisions crashed during a compaction";
    public const string Unmarked = "a learner found rows without a mark";
    public const string RowsLost = "a store lost rows without a mark";
    public const string Replicated = "a store got a missing row from another store";
    public const string Inferred = "a cursor advanced by inference";
    public const string SecondPage = "open instances needed a second page";
    public const string AwaitedRows = "a move waited for rows";
    public const string PageRepeated = "a page was given to the acceptor again";
    public const string VoteHeld = "a vote waited for its epoch";
    public const string Lagged = "a joining node lacked decisions";
    public const string Rotted = "a row lost its value";
    public const string HoleRead = "a hole needed a read";
    public const string RangeStored = "a quorum stored a range";
    public const string RangeCopied = "a store got a range from another store";
    public const string RowDeleted = "a retired row was deleted";
    public const string RangesInParts = "the ranges of a store did not fit into one page";
    public const string CallRetired = "a call met a retired name";

    public static readonly string[] All =
    [
        Answered, FloorRaised, Abandoned, HandedOverAgain, HalfCompacted, Unmarked, RowsLost, Replicated, Inferred, SecondPage, AwaitedRows,
        PageRepeated, VoteHeld, Lagged, Rotted, HoleRead, RangeStored, RangeCopied, RangesInParts, RowDeleted, CallRetired,
        PromiseWritten,
        PromiseInBlock,
    ];
}
