namespace Paxos.TestKit.Simulation;

internal static class DecisionMarks
{
    public const string Decided = "a name was decided";
    public const string Undecided = "a read was told undecided";
    public const string Theirs = "a proposal met another's decision";
    public const string Outbid = "a proposer was outbid";
    public const string Adopted = "a proposer adopted another's value";
    public const string Copied = "a voter copied decisions";
    public const string Page = "a copy had a second page";
    public const string Moved = "voters changed under a proposal";
    public const string HandedBack = "another node answered a call that was handed on";
    public const string HandedOnUnknown = "a call that was handed on ended unknown";
    public const string NotApplied = "a call about a decision ended as not applied";

    public static readonly string[] All =
        [Decided, Undecided, Theirs, Outbid, Adopted, Copied, Page, Moved, HandedBack, HandedOnUnknown, NotApplied];
}
