// Only the type Stream is used. The host decides whether it is a file or memory.
#pragma warning disable RS0030
using Paxos.Protocol.Log;

namespace Paxos.Protocol.Registers;

/// <summary>
/// A frozen <see cref="RegisterState"/>, and its stored form: a header, the sessions, the registers and the fencing tokens. A state without
/// sessions and tokens has the form that every release reads.
/// </summary>
internal sealed class RegisterSnapshot : ISnapshotView
{
    private readonly ulong revision;
    private readonly KeySession[] sessions;
    private readonly RegisterRange registers;
    private readonly RegisterRange fences;

    public RegisterSnapshot(ulong revision, RegisterState state)
    {
        state.Registers.Freeze();
        state.Fences.Freeze();
        (this.revision, sessions, registers, fences) = (revision, [.. state.Sessions.All], state.Registers.Range(""), state.Fences.Range(""));
    }

    // Returns false if the item is a duplicate.
    private delegate bool ItemReader(ref CanonicalReader reader);

    public void Write(Stream snapshot)
    {
        var writer = new CanonicalWriter();
        writer.Number(revision);
        writer.Number((ulong)registers.Count);
        if (sessions.Length > 0 || fences.Count > 0)
        {
            writer.Number((ulong)sessions.Length);
            writer.Number((ulong)fences.Count);
        }
        SnapshotFrames.Write(snapshot, writer);
        WriteAll(snapshot, writer, sessions.OrderBy(session => session.Id), session =>
        {
            writer.Number(session.Id);
            writer.Text(session.User);
            writer.Number(session.TimeoutMs);
            writer.Number(session.DueMs);
            writer.Flag(session.IsRevoked);
        });
        WriteAll(snapshot, writer, registers.Stored, register =>
        {
            writer.Bytes(register.Key);
            writer.Bytes(register.Value.Bytes.Span);
            writer.Number(register.Version);
            writer.Number(register.DueMs);
            if (sessions.Length > 0)
                writer.Number(register.Session);
        });
        WriteAll(snapshot, writer, fences.Stored, fence =>
        {
            writer.Bytes(fence.Key);
            writer.Number(fence.Version);
        });
    }

    /// <summary>Fills an empty state, and returns its revision.</summary>
    /// <exception cref="FormatException">The snapshot is invalid.</exception>
    public static ulong Read(Stream snapshot, RegisterState state)
    {
        var scratch = new CanonicalWriter();
        var header = new CanonicalReader(SnapshotFrames.Read(snapshot));
        var (revision, registers) = (header.Number(), header.Number());
        var (sessions, fences) = header.Remaining > 0 ? (header.Number(), header.Number()) : default;
        ReadAll(snapshot, sessions, "sessions", (ref reader) =>
        {
            var session = new KeySession(reader.Number(), RegisterFormat.Text(ref reader), reader.Number(), reader.Number(), reader.Flag());
            var isNew = session.Id != 0 && state.Sessions.Find(session.Id) is null;
            state.Sessions.Set(session);
            return isNew;
        });
        ReadAll(snapshot, registers, "registers", (ref reader) =>
        {
            var register = new StoredRegister(
                RegisterFormat.Utf8Text(ref reader), reader.Bytes(), reader.Number(), reader.Number(), scratch, sessions > 0 ? reader.Number() : 0);
            if (register.Session != 0 && state.Sessions.Find(register.Session) is null)
                throw new FormatException("the session of a register is missing");
            var place = state.Registers.Locate(register.Key);
            state.Put(place, register);
            return place.Found is null;
        });
        ReadAll(snapshot, fences, "fencing tokens", (ref reader) =>
        {
            var before = state.Fences.Count;
            state.SetFence(RegisterFormat.Utf8Text(ref reader), reader.Number());
            return state.Fences.Count > before;
        });
        return revision;
    }

    private static void WriteAll<T>(Stream snapshot, CanonicalWriter writer, IEnumerable<T> items, Action<T> write)
    {
        foreach (var item in items)
        {
            write(item);
            if (writer.Written.Length > SnapshotFrames.FrameBytes)
                SnapshotFrames.Write(snapshot, writer);
        }
        if (writer.Written.Length > 0)
            SnapshotFrames.Write(snapshot, writer);
    }

    private static void ReadAll(Stream snapshot, ulong left, string what, ItemReader read)
    {
        while (left > 0)
        {
            var reader = new CanonicalReader(SnapshotFrames.Read(snapshot));
            if (reader.Remaining == 0)
                throw new FormatException("a frame is empty");
            for (; reader.Remaining > 0; left--)
            {
                if (left == 0 || !read(ref reader))
                    throw new FormatException($"there are more {what} than the header says, or a key is there twice");
            }
        }
    }
}
