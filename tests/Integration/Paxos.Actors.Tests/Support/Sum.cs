using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Tests;

/// <summary>A state machine that adds up small numbers.</summary>
internal sealed class Sum : StateMachine<int, int>
{
    private int sum;

    public override int Apply(int command, in Context context) => sum += command;

    public override Action<Stream> Freeze()
    {
        var frozen = (byte)sum;
        return stream => stream.WriteByte(frozen);
    }

    public override void Restore(Stream snapshot) => sum = snapshot.ReadByte();
}
