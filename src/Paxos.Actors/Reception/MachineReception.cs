using Google.Protobuf;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Leases;
using Paxos.Actors.Log;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Users;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Reception;

/// <summary>Checks and begins the commands and queries that clients send for state machines and leases.</summary>
internal sealed class MachineReception(IReadOnlyDictionary<string, HostedMachine> machines, GatheredCalls gathered)
{
    public void BeginCommand(Proto.Call call, ReplyBox box, User? user)
    {
        var applying = Find(call.MachineCommand.Machine, user);
        var content = new Value(call.MachineCommand.Content.Memory);
        if (applying.Refuse(content) is { } refusal)
            throw new ArgumentException(refusal);
        if (call.MachineCommand.Machine == LeaseGroup.Name)
            content = LeaseAccess.DemandWrite(user, content);
        gathered.Add(applying.Group, gathered.NewCommand(call, applying.Group, content, box, user));
    }

    public void BeginSessionCommand(Proto.Call call, ReplyBox box, User? user)
    {
        if (call.SessionCommand.Machine == LeaseGroup.Name)
            throw new FormatException("Leases have no sessions.");
        Begin(call.Id, Find(call.SessionCommand.Machine, user), Command.Decode(new Value(call.SessionCommand.Content.Memory)), box);
    }

    public void BeginQuery(Proto.Call call, ReplyBox box, User? user)
    {
        var question = new Value(call.MachineQuery.Content.Memory);
        if (call.MachineQuery.Machine == LeaseGroup.Name)
            LeaseAccess.DemandRead(user, question);
        var group = Find(call.MachineQuery.Machine, user).Group;
        gathered.Add(group, new LogRead(new QueryCall(call.Id, box, Answering(question)), call.IsLocal));
    }

    /// <remarks>The caller checks the permissions for leases.</remarks>
    public HostedMachine Find(string machine, User? user)
    {
        // The commands of other machines have no keys that the permissions could name.
        if (machine != LeaseGroup.Name)
            CallerCheck.Demand(user, Access.Admin, "", isPrefix: true);
        // Users are only changed over HTTP, which logs each change.
        return machines.GetValueOrDefault(machine) is { } found && (user is null || machine != UserDirectory.Group)
            ? found
            : throw new ArgumentException($"{CallFailure.NotHosted} '{machine}'. Name it in the PaxosSetup of all members.");
    }

    private void Begin(ulong id, HostedMachine machine, Command? command, ReplyBox box)
    {
        if (command is not (Command.Open { TimeoutMs: > 0 } or Command.KeepAlive or Command.KeepAllAlive { Sessions.Count: > 0 }
            or Command.Apply or Command.Close))
            throw new FormatException("This is not a command of a session.");
        if (command is Command.Apply { Payload: var payload } && machine.Refuse(payload) is { } refusal)
            throw new ArgumentException(refusal);
        // After a lost connection, the caller repeats the command. If the first copy is still in progress, its reply answers both.
        if (box.TryBegin(id))
            gathered.Add(machine.Group, new SessionCommand(command, new CommandCall(id, box)));
        else
            box.Open--;
    }

    private static Func<IStateMachine, Proto.Reply> Answering(Value question) =>
        machine => new Proto.Reply { Result = UnsafeByteOperations.UnsafeWrap(LogCalls.Answer(machine, question).Bytes) };
}
