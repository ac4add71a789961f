using System.Buffers.Binary;
using Paxos.ZooKeeper.Records;

namespace Paxos.ZooKeeper.Tree;

/// <summary>
/// The snapshot format of a <see cref="ReplicatedTree"/>. It is a series of frames, each with its length: the state, the nodes of the tree,
/// the nodes of an unfinished import, and the parts of large batches.
/// </summary>
/// <param name="Batches">In the order of the sessions. Empty if the snapshot is too old to have them.</param>
/// <param name="GraceUntilMs">0: there is no grace period.</param>
internal sealed record TreeSnapshot(TreeState State, LastBatches Batches, long GraceUntilMs, IReadOnlyList<BatchPart> Parts)
{
    private const int FrameBytes = 64 * 1024;

    // The first number in a snapshot that has the last batches. Older snapshots begin with the number of nodes.
    private const int HasLastBatches = -2;

    // Instead of HasLastBatches, if the end of a grace period follows.
    private const int HasGrace = -3;

    // Instead of HasGrace, if the number of parts of large batches follows too. Each part has a frame after the nodes.
    private const int HasParts = -4;

    public void Write(Stream stream, IEnumerable<ZNode> nodes, ImportState? import, IEnumerable<ZNode> imported)
    {
        // The last node of a frame usually fits into the other half, so the buffer can be used again.
        var frame = new RecordWriter(2 * FrameBytes);
        frame.Write(Parts.Count > 0 ? HasParts : GraceUntilMs > 0 ? HasGrace : HasLastBatches);
        if (Parts.Count > 0 || GraceUntilMs > 0)
            frame.Write(GraceUntilMs);
        if (Parts.Count > 0)
            frame.Write(Parts.Count);
        State.Write(frame);
        Batches.Write(frame);
        import?.Write(frame);
        WriteFrame(stream, frame);
        WriteNodes(stream, nodes, frame);
        WriteNodes(stream, imported, frame);
        foreach (var part in Parts)
        {
            part.Write(frame);
            WriteFrame(stream, frame);
        }
    }

    /// <param name="tree">An empty tree, which receives the nodes.</param>
    /// <exception cref="FormatException">The snapshot is damaged.</exception>
    public static TreeSnapshot Read(Stream stream, ZNodeTree tree, out TreeImport? import)
    {
        var reader = new RecordReader(ReadFrame(stream));
        var beginning = reader;
        var format = reader.Int();
        var hasLastBatches = format is HasLastBatches or HasGrace or HasParts;
        var graceUntilMs = format is HasGrace or HasParts ? reader.Long() : 0;
        var partCount = format == HasParts ? reader.Int() : 0;
        if (!hasLastBatches)
            reader = beginning;
        var state = TreeState.Read(ref reader);
        var batches = hasLastBatches ? LastBatches.Read(ref reader) : new LastBatches([]);
        var importState = reader.Remaining > 0 ? ImportState.Read(ref reader) : null;
        ReadNodes(stream, tree, state.Nodes);
        tree.CheckRestored();
        import = importState is null ? null : TreeImport.Restore(importState);
        if (import is not null)
            ReadNodes(stream, import.Tree, importState!.Nodes);
        List<BatchPart> parts = [];
        while (parts.Count < partCount)
        {
            var part = new RecordReader(ReadFrame(stream));
            parts.Add(BatchPart.Read(ref part));
        }
        return new TreeSnapshot(state, batches, graceUntilMs, parts);
    }

    private static void WriteNodes(Stream stream, IEnumerable<ZNode> nodes, RecordWriter frame)
    {
        foreach (var node in nodes)
        {
            node.Write(frame);
            if (frame.Length > FrameBytes)
                WriteFrame(stream, frame);
        }
        if (frame.Length > 0)
            WriteFrame(stream, frame);
    }

    private static void ReadNodes(Stream snapshot, ZNodeTree tree, int count)
    {
        while (tree.Count < count)
        {
            var reader = new RecordReader(ReadFrame(snapshot));
            while (reader.Remaining > 0)
                tree.Restore(ZNode.Read(ref reader));
        }
    }

    private static void WriteFrame(Stream stream, RecordWriter frame)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(length, frame.Length);
        stream.Write(length);
        stream.Write(frame.Written.Span);
        frame.Clear();
    }

    private static byte[] ReadFrame(Stream stream)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        stream.ReadExactly(length);
        var size = BinaryPrimitives.ReadInt32BigEndian(length);
        // A frame has at least one node, and ends soon after 64 KiB.
        if (size is not (> 0 and < 256 * 1024 * 1024))
            throw new FormatException($"A frame has {size} bytes.");
        // Grows as bytes arrive, because a damaged length must not cause a huge allocation.
        var frame = new byte[Math.Min(size, 128 * 1024)];
        for (var read = 0; ;)
        {
            stream.ReadExactly(frame.AsSpan(read));
            if (frame.Length == size)
                return frame;
            read = frame.Length;
            Array.Resize(ref frame, Math.Min(size, 2 * read));
        }
    }
}
