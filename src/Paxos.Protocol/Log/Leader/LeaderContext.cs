namespace Paxos.Protocol.Log;

/// <summary>The state that a node keeps from one election to the next.</summary>
internal sealed class LeaderContext(NodeId self, Configuration configuration, LogOptions options)
{
    public NodeId Self => self;

    public LogOptions Options => options;

    public GroupView Group { get; } = new(self, configuration);

    public CommandQueue Queue { get; } = new(options);

    public ReadRounds Reads { get; } = new();

    public LogClock Clock { get; } = new(options.Retry);

    public RetryTimer Retry { get; } = new(options.Retry);

    public BatchLimits Limits { get; set; }

    /// <summary>Refuses all requests that wait, because this node does not lead. Clients are told who does.</summary>
    public void Refuse(NodeId leader, Effects effects)
    {
        Queue.RefuseAll(leader, effects);
        Reads.RefuseAll(leader, effects);
    }

    public void Write(CanonicalWriter writer)
    {
        Group.Write(writer);
        Queue.Write(writer);
        Reads.Write(writer);
        Clock.Write(writer);
        Retry.Write(writer);
    }

    public void Read(ref CanonicalReader reader)
    {
        Group.Read(ref reader);
        Queue.Read(ref reader);
        Reads.Read(Group.Configuration, ref reader);
        Clock.Read(ref reader);
        Retry.Read(ref reader);
    }
}
