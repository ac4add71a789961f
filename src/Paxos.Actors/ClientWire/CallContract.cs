using Paxos.Actors.Exceptions;
using Paxos.Protocol;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.ClientWire;

/// <summary>What a client and a member must agree on, beyond the form of their messages.</summary>
internal static class CallContract
{
    /// <summary>The name of the member's actor that takes the calls.</summary>
    public const string Receptionist = "paxos-desk";

    /// <summary>The most names in one list of a message about waits for decisions.</summary>
    public const int MaxWaitNames = 256;

    /// <summary>The most idle watches that one call adds.</summary>
    public const int MaxAddedWatches = 4096;

    public static Value ResultOf(Proto.Reply reply) =>
        reply.OutcomeCase == Proto.Reply.OutcomeOneofCase.Result ? new Value(reply.Result.Memory) : throw NotAsked();

    public static OutcomeUnknownException NotAsked() => new("The member's answer does not match the call.");
}
