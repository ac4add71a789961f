using System.Text;
using Paxos.Actors;

namespace Paxos.Cli.Client;

/// <summary>The answer of one node to a request, or the reason why there is none.</summary>
internal abstract record Answer
{
    /// <summary>A final answer. Every other node would give the same one.</summary>
    public abstract record Settled : Answer;

    /// <summary>The node did not settle the request.</summary>
    public abstract record Unsettled(string Detail) : Answer;

    /// <param name="Mine">The decided value is the one that was proposed.</param>
    public sealed record Decided(byte[] Bytes, bool Mine) : Settled
    {
        public string Value => Encoding.UTF8.GetString(Bytes);
    }

    public sealed record Found(ulong Version, byte[] Value, ulong? Session = null) : Settled;

    public sealed record Absent : Settled;

    public sealed record Ready : Settled;

    /// <param name="Version">Null: the register was deleted.</param>
    public sealed record Written(ulong? Version) : Settled;

    /// <summary>Nothing was written, because the condition does not hold.</summary>
    /// <param name="Current">Null: the register does not exist.</param>
    public sealed record Lost(ulong? Current) : Settled;

    public sealed record Page(RangeDocument Range) : Settled;

    public sealed record Document<T>(T Content) : Settled;

    public sealed record Changed(ConfigurationDocument Configuration) : Settled;

    public sealed record Led(LeaderDocument Leader) : Settled;

    public sealed record Imported : Settled;

    public sealed record Copied(BackupSummary Summary) : Settled;

    /// <summary>Certainly nothing was changed. Every other node would refuse too.</summary>
    public sealed record NotChanged(string Detail) : Settled;

    public sealed record Listed(UsersDocument Users) : Settled;

    /// <summary>Every node would refuse the request, because it is invalid, forbidden, or has a stale fencing token.</summary>
    public sealed record Invalid(string Detail, int Code = ExitCode.Usage) : Unsettled(Detail);

    /// <summary>This node certainly did nothing. Another node may accept the request.</summary>
    public sealed record Refused(string Detail) : Unsettled(Detail);

    /// <summary>The outcome is unknown.</summary>
    public sealed record Unknown(string Detail) : Unsettled(Detail);

    /// <summary>No node has received the request.</summary>
    public sealed record Unreachable(string Detail) : Unsettled(Detail)
    {
        /// <summary>True if a server is there, but has refused the probe because of its load.</summary>
        public bool IsBusy { get; init; }
    }
}
