using System.Buffers.Binary;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Verification.Simulation;

/// <summary>
/// Adds a state machine to another one on the same log. Runs without the added machine do not use this class, so their snapshots stay the
/// same.
/// </summary>
/// <param name="mark">The first byte of each command for the added machine. No command for the other one begins with it.</param>
internal sealed class SideBySide(byte mark, IStateMachine added, IStateMachine other) : IStateMachine
{
    public ulong DueMs => Math.Min(other.DueMs, added.DueMs);

    public int NewestVersion => other.NewestVersion;

    public void UseVersion(int version) => other.UseVersion(version);

    public static Value Encode(byte mark, ReadOnlySpan<byte> command) => new((byte[])[mark, .. command]);

    public void Apply(in Context context, Value command, IOutput output)
    {
        if (command.Bytes.Span[0] == mark)
            added.Apply(context, new Value(command.Bytes[1..]), output);
        else
            other.Apply(context, command, output);
    }

    public void OnSessionOpened(ulong session, ulong timeoutMs, in Context context, IOutput output)
    {
        added.OnSessionOpened(session, timeoutMs, context, output);
        other.OnSessionOpened(session, timeoutMs, context, output);
    }

    public void OnSessionClosed(ulong session, in Context context, IOutput output)
    {
        added.OnSessionClosed(session, context, output);
        other.OnSessionClosed(session, context, output);
    }

    public void OnTime(in Context context, IOutput output)
    {
        if (added.DueMs <= other.DueMs)
            added.OnTime(context, output);
        else
            other.OnTime(context, output);
    }

    public Value Query(Value question) => other.Query(question);

    public ISnapshotView Freeze() => new View(added.Freeze(), other.Freeze());

    public void Restore(Stream snapshot)
    {
        var length = new byte[sizeof(int)];
        snapshot.ReadExactly(length);
        var ofAdded = new byte[BinaryPrimitives.ReadInt32LittleEndian(length)];
        snapshot.ReadExactly(ofAdded);
        added.Restore(new MemoryStream(ofAdded));
        other.Restore(snapshot);
    }

    private sealed class View(ISnapshotView added, ISnapshotView other) : ISnapshotView
    {
        public void Write(Stream snapshot)
        {
            var ofAdded = new MemoryStream();
            added.Write(ofAdded);
            var length = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32LittleEndian(length, (int)ofAdded.Length);
            snapshot.Write(length);
            snapshot.Write(ofAdded.ToArray());
            other.Write(snapshot);
        }
    }
}
