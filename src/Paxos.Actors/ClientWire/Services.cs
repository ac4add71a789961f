using Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.ClientWire;

/// <summary>Names the parts of a cluster that a member may serve or not. A state machine's service has the machine's name.</summary>
internal static class Services
{
    // No machine has a slash in its name.
    public const string Registers = "/registers";
    public const string Decisions = "/decisions";

    /// <summary>The most services in one ping.</summary>
    public const int MaxAsked = 1024;

    public static string Of(Call call) => call.CallCase switch
    {
        Call.CallOneofCase.Command or Call.CallOneofCase.Query or Call.CallOneofCase.Watch => Registers,
        Call.CallOneofCase.MachineCommand => call.MachineCommand.Machine,
        Call.CallOneofCase.MachineQuery => call.MachineQuery.Machine,
        Call.CallOneofCase.MachineWatch => call.MachineWatch.Machine,
        Call.CallOneofCase.SessionCommand => call.SessionCommand.Machine,
        Call.CallOneofCase.Idle => call.Idle.Machine is "" ? Registers : call.Idle.Machine,
        Call.CallOneofCase.Revoke => call.Revoke.Machine is "" ? Registers : call.Revoke.Machine,
        _ => Decisions,
    };
}
