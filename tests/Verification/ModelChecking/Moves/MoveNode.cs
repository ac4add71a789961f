using Paxos.Protocol;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>The state of a node: the canonical bytes of its roles, and of the roles that its journal would restore.</summary>
internal sealed class MoveNode(
    int place, byte[] epochs, byte[] acceptor, byte[] epochsJournal, byte[] acceptorJournal, byte[]? proposer, uint proposerEpoch, bool isLate)
    : IEquatable<MoveNode>
{
    private readonly string key =
        $"{place}|{Hex(epochs)}|{Hex(acceptor)}|{Hex(epochsJournal)}|{Hex(acceptorJournal)}|{Hex(proposer)}|{proposerEpoch}|{isLate}";

    public int Place => place;

    public byte[] Epochs => epochs;

    public byte[] Acceptor => acceptor;

    public byte[] EpochsJournal => epochsJournal;

    public byte[] AcceptorJournal => acceptorJournal;

    public byte[]? Proposer => proposer;

    public uint ProposerEpoch => proposerEpoch;

    public bool IsLate => isLate;

    public bool Equals(MoveNode? other) => key == other!.key;

    public override bool Equals(object? obj) => obj is MoveNode other && Equals(other);

    public override int GetHashCode() => key.GetHashCode(StringComparison.Ordinal);

    private static string Hex(byte[]? bytes) => bytes is null ? "" : Convert.ToHexString(bytes);
}

internal readonly record struct MoveLetter(NodeId From, int To, Message Message);

internal sealed record MoveStep(int After, int[] Letters, int[] Facts, bool IsCrash, BrokenInvariant? Broken);
