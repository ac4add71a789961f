using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Log;

/// <summary>
/// A request of a client to the log. The log applies each command of a session once, and keeps its result until the client acknowledges it.
/// </summary>
internal closed record Command
{
    // An estimate for the kind and four numbers, most of them small.
    private const int ApplyBytes = 24;

    // Precedes the kind of a command with an origin.
    private const ulong WithOrigin = 12;

    /// <summary>Only for <see cref="Apply"/> and <see cref="Keyed"/>.</summary>
    public Origin? Origin { get; init; }

    /// <summary>Opens a session. Its number is the position of this command among all commands of the log.</summary>
    /// <param name="Token">A random number. A retry with the same token gets the same session.</param>
    /// <param name="TimeoutMs">
    /// The session ends after this much log time without a command, at most a day. 0: <see cref="LogSettings.SessionTimeout"/>.
    /// </param>
    public sealed record Open(UInt128 Token, ulong TimeoutMs = 0) : Command;

    /// <param name="Nonce">Unique within the session, see <see cref="Keyed"/>.</param>
    public sealed record KeepAlive(ulong Session, UInt128 Nonce = default) : Command;

    /// <summary>Renews several sessions, with a <see cref="RenewalResult"/>.</summary>
    /// <param name="Nonce">Unique to the client's call.</param>
    public sealed record KeepAllAlive(EquatableArray<ulong> Sessions, UInt128 Nonce) : Command;

    public sealed record Close(ulong Session) : Command;

    /// <summary>A command for the state machine, in a session.</summary>
    /// <param name="Sequence">The number of the command in its session, from 1. Commands may arrive in any order.</param>
    /// <param name="AcknowledgedThrough">The log may forget the results up to this sequence number.</param>
    public sealed record Apply(ulong Session, ulong Sequence, ulong AcknowledgedThrough, Value Payload) : Command
    {
        /// <summary>See <see cref="Revoke"/>. 0: the command cannot be revoked.</summary>
        public ulong Generation { get; init; }
    }

    /// <summary>A command for the state machine with an idempotency key of the caller (HTTP's Idempotency-Key).</summary>
    /// <param name="Key">1 to 128 bytes in UTF-8.</param>
    /// <param name="Nonce">Unique to the client's call, because an earlier call may have used the same key. 0 in old versions.</param>
    /// <param name="AfterSlot">No copy of this call is in this slot or an earlier one. Null in old versions.</param>
    /// <param name="RepeatedWithinMs">The app may have sent the same call through another node within this time. 0: it has not.</param>
    public sealed record Keyed(string Key, Value Payload, UInt128 Nonce = default, ulong? AfterSlot = null, ulong RepeatedWithinMs = 0)
        : Command
    {
        /// <summary>As in <see cref="Apply.Generation"/>. It needs <see cref="AfterSlot"/>.</summary>
        public ulong Generation { get; init; }

        /// <summary>
        /// True if a program has made the key for its own quick retries. The log may forget it early, and never refuses it for lack of
        /// room. It needs <see cref="AfterSlot"/> and <see cref="EntryRules.KeysOutliveResults"/>.
        /// </summary>
        public bool IsTransient { get; init; }
    }

    /// <summary>
    /// From this entry on, commands of the generations up to this one are refused, whichever client has sent them. So a client can
    /// make sure that a command without an answer is not applied later. The result is the highest revoked generation.
    /// </summary>
    /// <param name="Nonce">Unique to the client's call.</param>
    public sealed record Revoke(ulong Generation, UInt128 Nonce) : Command;

    /// <summary>From this entry on, replicas follow all <see cref="LogRules"/> up to this number.</summary>
    public sealed record UseRules(ulong Number) : Command;

    /// <summary>From this command on, replicas use these settings instead of any others.</summary>
    public sealed record UseSettings(ReplicatedSettings Settings) : Command;

    /// <summary>From this command on, the state machine behaves as this version or a later one.</summary>
    public sealed record UseVersion(int Number) : Command;

    /// <summary>
    /// Leaves out this many numbers of commands, which are also the versions of registers and the numbers of sessions. Logs that were
    /// recovered with rules 4 contain it.
    /// </summary>
    public sealed record Skip(ulong Numbers) : Command;

    /// <summary>
    /// The first command of each leader in a cluster that began with the data of another one. The first copy ends all sessions, and raises the
    /// numbers of commands above the floor.
    /// </summary>
    public sealed record Succeed(Succession Succession) : Command;

    /// <summary>A member's report for the <see cref="GroupRoster"/>.</summary>
    public sealed record Report(GroupReport Groups) : Command;

    public Value Encode()
    {
        var bytes = this is Apply { Payload: var payload } ? ApplyBytes + payload.Bytes.Length : 64;
        var writer = new CanonicalWriter(bytes + (Origin is null ? 0 : Origin.Bytes));
        if (Origin is not null)
        {
            writer.Number(WithOrigin);
            Origin.Write(writer);
        }
        switch (this)
        {
            case Open m:
                writer.Number(0);
                writer.Incarnation(new Incarnation(m.Token));
                WriteOptional(writer, m.TimeoutMs);
                break;
            case KeepAlive m:
                writer.Number(1);
                writer.Number(m.Session);
                WriteOptional(writer, m.Nonce);
                break;
            case KeepAllAlive m:
                writer.Number(13);
                RenewalResult.WriteSessions(writer, m.Sessions);
                WriteOptional(writer, m.Nonce);
                break;
            case Close m:
                writer.Number(2);
                writer.Number(m.Session);
                break;
            case Apply m:
                writer.Number(3);
                writer.Number(m.Session);
                writer.Number(m.Sequence);
                writer.Number(m.AcknowledgedThrough);
                writer.Bytes(m.Payload.Bytes.Span);
                WriteOptional(writer, m.Generation);
                break;
            case Keyed m:
                writer.Number(4);
                writer.Text(m.Key);
                writer.Bytes(m.Payload.Bytes.Span);
                WriteOptional(writer, m);
                break;
            case UseRules m:
                writer.Number(5);
                writer.Number(m.Number);
                break;
            case Succeed m:
                writer.Number(7);
                m.Succession.Write(writer);
                break;
            case Report m:
                writer.Number(8);
                m.Groups.Write(writer);
                break;
            case Skip m:
                writer.Number(6);
                writer.Number(m.Numbers);
                break;
            case Revoke m:
                writer.Number(9);
                writer.Number(m.Generation);
                WriteOptional(writer, m.Nonce);
                break;
            case UseSettings m:
                writer.Number(10);
                m.Settings.Write(writer);
                break;
            case UseVersion m:
                writer.Number(11);
                writer.Number((ulong)m.Number);
                break;
        }
        return this is Apply ? writer.Taken : new Value(writer.Written.ToArray());
    }

    /// <summary>Shares the memory of the payload. Returns null for invalid bytes, which every node ignores.</summary>
    public static Command? Decode(Value value)
    {
        try
        {
            var reader = new CanonicalReader(value.Bytes.Span);
            var (kind, origin) = (reader.Number(), default(Origin));
            if (kind == WithOrigin)
                (origin, kind) = (Origin.Read(ref reader), reader.Number());
            return kind switch
            {
                0 => new Open(reader.Incarnation().Number, (ulong)UInt128.Min(ReadOptional(ref reader), ulong.MaxValue)),
                1 => new KeepAlive(reader.Number(), ReadOptional(ref reader)),
                2 => new Close(reader.Number()),
                3 => new Apply(reader.Number(), reader.Number(), reader.Number(), Tail(value, ref reader))
                {
                    Generation = (ulong)ReadOptional(ref reader),
                    Origin = origin,
                },
                4 => ReadKeyed(value, origin, ref reader),
                5 => new UseRules(reader.Number()),
                6 => new Skip(reader.Number()),
                7 => new Succeed(Succession.Read(ref reader)),
                8 => new Report(GroupReport.Read(ref reader)),
                9 => new Revoke(reader.Number(), ReadOptional(ref reader)),
                10 => new UseSettings(ReplicatedSettings.Read(ref reader)),
                11 => new UseVersion((int)Math.Min(reader.Number(), int.MaxValue)),
                13 => new KeepAllAlive(RenewalResult.ReadSessions(ref reader), ReadOptional(ref reader)),
                _ => null,
            };
        }
        catch (FormatException)
        {
            return null;
        }
    }

    public static string Describe(Value value) => Decode(value) switch
    {
        Open => "open session",
        KeepAlive m => $"keep {m.Session} alive",
        KeepAllAlive m => $"keep {m.Sessions} alive",
        Close m => $"close {m.Session}",
        Apply m => $"{m.Session}/{m.Sequence} {m.Payload}",
        Keyed m => $"{m.Key} {m.Payload}",
        UseRules m => $"use rules {m.Number}",
        UseSettings => "settings",
        UseVersion m => $"use version {m.Number}",
        Skip m => $"skip {m.Numbers}",
        Succeed m => $"succeed above {m.Succession.Floor}",
        Report m => $"groups of {m.Groups.Member.Id}",
        Revoke m => $"revoke {m.Generation}",
        // Scenarios and the exhaustive check also use plain values.
        _ => value.ToString(),
    };

    // Last in the command, because versions without nonces ignore trailing bytes.
    private static void WriteOptional(CanonicalWriter writer, UInt128 number)
    {
        if (number != 0)
            writer.Incarnation(new Incarnation(number));
    }

    private static void WriteOptional(CanonicalWriter writer, Keyed keyed)
    {
        if (keyed.AfterSlot is not { } slot)
        {
            WriteOptional(writer, keyed.Nonce);
            return;
        }
        writer.Incarnation(new Incarnation(keyed.Nonce));
        writer.Incarnation(new Incarnation(new UInt128(keyed.RepeatedWithinMs, slot)));
        WriteOptional(writer, new UInt128(keyed.IsTransient ? 1UL : 0, keyed.Generation));
    }

    private static Keyed ReadKeyed(Value value, Origin? origin, ref CanonicalReader reader)
    {
        var (key, payload, nonce) = (reader.Text(), Tail(value, ref reader), ReadOptional(ref reader));
        var hasSlot = reader.Remaining >= 16;
        var (both, last) = (ReadOptional(ref reader), ReadOptional(ref reader));
        return new Keyed(key, payload, nonce, hasSlot ? (ulong)both : null, (ulong)(both >> 64))
        {
            Generation = (ulong)last,
            IsTransient = last >> 64 == 1,
            Origin = origin,
        };
    }

    // Fewer than 16 bytes are ignored, because all versions must read the same command.
    private static UInt128 ReadOptional(ref CanonicalReader reader) => reader.Remaining >= 16 ? reader.Incarnation().Number : 0;

    private static Value Tail(Value value, ref CanonicalReader reader)
    {
        var length = reader.Bytes().Length;
        return new Value(value.Bytes.Slice(value.Bytes.Length - reader.Remaining - length, length));
    }
}
