using Paxos.Protocol;
using Paxos.Protocol.Membership;
using MessageCase = Paxos.Actors.Wire.Proto.Envelope.MessageOneofCase;

namespace Paxos.Actors.Wire;

internal static class ConnectivityFormat
{
    public static bool TryWrite(Message message, Proto.Envelope proto)
    {
        switch (message)
        {
            case Ping m:
                proto.Ping = new Proto.Ping { Round = m.Round, Boot = m.Boot, Versioned = { m.Versioned.Select(group => $"{group}") } };
                break;
            case Pong m:
                proto.Pong = ToProto(m);
                break;
            default:
                return false;
        }
        return true;
    }

    public static Message? TryRead(Proto.Envelope proto) => proto.MessageCase switch
    {
        MessageCase.Ping => new Ping(proto.Ping.Round, proto.Ping.Boot)
        {
            Versioned = proto.Ping.Versioned.Convert(group => new GroupId(group)),
        },
        MessageCase.Pong when proto.Pong is var m =>
            new Pong(m.Round, m.Asker, m.Boot, m.Hears.Convert(BasicFormat.ToNodeId), m.Reports.Convert(report => new HeardNode(BasicFormat.ToNodeId(report.Node), report.Boot, report.Hears.Convert(BasicFormat.ToNodeId))), m.IsNew, m.Rules)
            {
                LacksDecisions = m.LacksDecisions,
                Withheld = m.Withheld.Convert(group => new GroupId(group)),
                Versions = m.Versions.Convert(machine =>
                    new MachineVersion(new GroupId(machine.Group), machine.Newest, new(machine.Shape, (ShapeStage)machine.ShapeStage))),
            },
        _ => null,
    };

    private static Proto.MachineVersion ToProto(MachineVersion machine) =>
        new() { Group = $"{machine.Group}", Newest = machine.Newest, Shape = machine.Shape.Hash, ShapeStage = (int)machine.Shape.Stage };

    private static Proto.Pong ToProto(Pong pong) => new()
    {
        Round = pong.Round,
        Asker = pong.Asker,
        Boot = pong.Boot,
        IsNew = pong.IsNew,
        Rules = pong.Rules,
        LacksDecisions = pong.LacksDecisions,
        Withheld = { pong.Withheld.Select(group => $"{group}") },
        Versions = { pong.Versions.Select(ToProto) },
        Hears = { pong.Hears.Select(node => node.ToString()) },
        Reports =
        {
            pong.Reports.Select(report => new Proto.HeardNode
            {
                Node = report.Node.ToString(),
                Boot = report.Boot,
                Hears = { report.Hears.Select(node => node.ToString()) },
            }),
        },
    };
}
