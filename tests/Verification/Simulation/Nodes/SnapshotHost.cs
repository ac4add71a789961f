using System.Buffers.Binary;
using System.IO.Hashing;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Virtual;

namespace Paxos.Verification.Simulation;

/// <summary>The snapshots of a log on a simulated disk, where writes take time and fail. Each file has a checksum.</summary>
internal sealed class SnapshotHost(SimulatedNode node, SimulatedLog log, LogSimulation world) : ISnapshotStore
{
    private readonly SimulatedSnapshots files = new();

    public bool HasDamage => files.Find(files.Newest) is { } newest && Open(newest) is null;

    public bool Damage() => files.Damage();

    public Action Copy() => files.Copy();

    public ulong Newest => files.Newest;

    public long SizeOf(ulong slot) => files.Find(slot)?.Length ?? 0;

    public ulong Load(Action<Stream> restore)
    {
        files.ForgetIncoming();
        foreach (var slot in files.Slots)
        {
            if (Open(files.Find(slot)!) is { } snapshot)
            {
                restore(new MemoryStream(snapshot));
                return slot;
            }
            world.Marks.Hit(LogMarks.PassedOver);
        }
        return 0;
    }

    // If the learner crashes before the write ends, there is no file.
    public void Write(ulong slot, Func<ISnapshotView> freeze)
    {
        var (keeper, frozen) = (log.Snapshots, new MemoryStream());
        freeze().Write(frozen);
        node.At(world.Schedule.NowUs + 5 * node.Disk.DrawWriteUs(), () =>
        {
            if (log.Snapshots != keeper)
                return;
            if (node.Disk.Fails(SimulatedDisk.Snapshot))
            {
                keeper!.OnFailed();
                return;
            }
            var file = Seal(frozen.ToArray());
            files.Keep(slot, file);
            log.Learner.Act(effects => keeper!.OnWritten(slot, file.Length, effects));
        });
    }

    public SnapshotChunk? Read(ulong slot, ulong offset) => files.Read(slot, offset, world.Options.ChunkBytes);

    public bool Receive(ulong offset, Value piece)
    {
        files.Receive(offset, piece.Bytes.Span);
        return true;
    }

    public bool Accept(ulong slot, Action<Stream> restore)
    {
        var file = files.TakeIncoming();
        if (node.Disk.Fails(SimulatedDisk.Snapshot))
            return false;
        if (world.Network.IsBad && world.Random.Next(15) == 0)
            file[world.Random.Next(file.Length)] ^= 1;
        if (Open(file) is not { } snapshot)
        {
            world.Marks.Hit(LogMarks.CameDamaged);
            return false;
        }
        files.Keep(slot, file);
        restore(new MemoryStream(snapshot));
        world.Marks.Hit(LogMarks.Snapshot);
        world.Trace($"{node.Id} has restored the snapshot of {slot}");
        return true;
    }

    private static byte[] Seal(byte[] snapshot)
    {
        var file = new byte[snapshot.Length + sizeof(ulong)];
        snapshot.CopyTo(file, 0);
        BinaryPrimitives.WriteUInt64LittleEndian(file.AsSpan(snapshot.Length), XxHash3.HashToUInt64(snapshot));
        return file;
    }

    private static byte[]? Open(byte[] file)
    {
        var snapshot = file[..^sizeof(ulong)];
        return BinaryPrimitives.ReadUInt64LittleEndian(file.AsSpan(snapshot.Length)) == XxHash3.HashToUInt64(snapshot) ? snapshot : null;
    }
}
