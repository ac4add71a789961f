namespace Paxos.Remoting;

/// <summary>Buffers what a turn writes, so that all of it is sent at once.</summary>
internal interface IFlushable
{
    void Flush();
}
