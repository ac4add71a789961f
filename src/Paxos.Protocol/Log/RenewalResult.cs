using System.Collections.Immutable;

namespace Paxos.Protocol.Log;

/// <summary>The result of a command that renews several sessions. It lists those that were not renewed.</summary>
/// <param name="Ended">These sessions have ended, or never existed.</param>
/// <param name="Forbidden">These sessions belong to another user.</param>
internal readonly record struct RenewalResult(EquatableArray<ulong> Ended, EquatableArray<ulong> Forbidden = default)
{
    /// <summary>The most sessions in one command. The log waits while it renews them.</summary>
    public const int MaxSessions = 1000;

    public Value Encode()
    {
        var writer = new CanonicalWriter(capacity: 3);
        // A result of the registers that begins with a flag is no refusal.
        writer.Flag(true);
        WriteSessions(writer, Ended);
        WriteSessions(writer, Forbidden);
        return new Value(writer.Written.ToArray());
    }

    /// <exception cref="FormatException">The bytes are not a valid result.</exception>
    public static RenewalResult Decode(Value result)
    {
        var reader = new CanonicalReader(result.Bytes.Span);
        return reader.Flag()
            ? new RenewalResult(ReadSessions(ref reader), ReadSessions(ref reader))
            : throw new FormatException("this is not the result of a renewal");
    }

    /// <summary>Returns one result for several groups. A session lives only while all groups have it.</summary>
    public static RenewalResult Combine(IReadOnlyList<RenewalResult> parts) => new(
        parts.SelectMany(part => part.Ended).Distinct().ToImmutableArray(),
        parts.SelectMany(part => part.Forbidden).Distinct().ToImmutableArray());

    /// <summary>Writes a list of sessions, in the form of both the commands and the result.</summary>
    public static void WriteSessions(CanonicalWriter writer, EquatableArray<ulong> sessions)
    {
        writer.Number((ulong)sessions.Count);
        foreach (var session in sessions.AsSpan())
            writer.Number(session);
    }

    /// <exception cref="FormatException">The list is incomplete, or longer than <see cref="MaxSessions"/>.</exception>
    public static EquatableArray<ulong> ReadSessions(ref CanonicalReader reader)
    {
        var count = reader.Count();
        if (count > MaxSessions)
            throw new FormatException($"a renewal names more than {MaxSessions} sessions");
        var sessions = ImmutableArray.CreateBuilder<ulong>(count);
        while (sessions.Count < count)
            sessions.Add(reader.Number());
        return sessions.MoveToImmutable();
    }
}
