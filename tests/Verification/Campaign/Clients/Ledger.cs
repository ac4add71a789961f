using System.Collections.Immutable;
using System.Text;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Verification.Campaign;

/// <summary>
/// A state machine as an app would write it. It appends each number and returns its position. <see cref="Take"/> asks for a lock that
/// belongs to the caller's session.
/// </summary>
internal sealed class Ledger : StateMachine<int, long>
{
    public const string Name = "ledger";

    /// <summary>The result is a fencing token, or 0 if the lock is taken.</summary>
    public const int Take = -1;

    /// <summary>Changes nothing, and returns the number of entries.</summary>
    public const int Look = -2;

    private ulong holder;
    private ulong closedUntilMs;

    public ImmutableList<int> Entries { get; private set; } = [];

    public override long Apply(int command, in Context context)
    {
        if (command == Look)
            return Entries.Count;
        if (command != Take)
            return (Entries = Entries.Add(command)).Count - 1;
        if (holder != 0 || context.TimeMs < closedUntilMs)
            return 0;
        holder = context.Session;
        return (long)context.Index;
    }

    public override void OnSessionClosed(ulong session, in Context context) => holder = holder == session ? 0 : holder;

    public override void OnClusterRestored(TimeSpan grace, in Context context) => closedUntilMs = context.TimeMs + (ulong)grace.TotalMilliseconds;

    public override Action<Stream> Freeze()
    {
        var (entries, session, closed) = (Entries, holder, closedUntilMs);
        return stream =>
        {
            using var writer = new BinaryWriter(stream, Encoding.UTF8, leaveOpen: true);
            writer.Write(session);
            writer.Write(closed);
            writer.Write(entries.Count);
            entries.ForEach(writer.Write);
        };
    }

    public override void Restore(Stream snapshot)
    {
        using var reader = new BinaryReader(snapshot, Encoding.UTF8, leaveOpen: true);
        (holder, closedUntilMs) = (reader.ReadUInt64(), reader.ReadUInt64());
        Entries = [.. Enumerable.Range(0, reader.ReadInt32()).Select(_ => reader.ReadInt32())];
    }
}
