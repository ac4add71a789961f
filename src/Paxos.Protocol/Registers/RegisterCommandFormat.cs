using System.Collections.Immutable;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.Registers;

/// <summary>The form of a <see cref="RegisterCommand"/> in the log: optional extras, an optional set of versions, and the command.</summary>
internal static class RegisterCommandFormat
{
    /// <summary>The message for a command of a later release. It must never change, because clients recognize it.</summary>
    public const string NoSuchCommand = "no such command";

    // Everything in an encoded put except the key and the value.
    private const int OverheadBytes = 8 + CanonicalWriter.MaxNumberBytes;

    private enum Tag : ulong
    {
        Put = 1,
        Delete = 2,
        Versions = 3,
        Extras = 4,
        Get = 5,
        Transaction = 6,
        DeletePrefix = 7,
        ForgetFences = 8,
        OpenSession = 9,
        RenewSession = 10,
        CloseSession = 11,
        KeepingPut = 12,
        RenewSessions = 13,
        Attempt = 14,
    }

    public static Value Encode(RegisterCommand command)
    {
        var writer = new CanonicalWriter(EstimatedBytes(command));
        Write(writer, command);
        return writer.Taken;
    }

    public static RegisterCommand Decode(Value command) =>
        RegisterFormat.Decode(command, static (Value whole, ref CanonicalReader reader) => Read(whole, ref reader, isStep: false));

    /// <summary>Reads only the first bytes, so the rest of the command may be invalid.</summary>
    public static AttemptKind AttemptIn(Value command)
    {
        try
        {
            var reader = new CanonicalReader(command.Bytes.Span);
            var tag = (Tag)reader.Number();
            if (tag == Tag.Extras)
                (_, _, _, tag) = ReadExtras(ref reader);
            return tag != Tag.Attempt ? AttemptKind.None
                : command.Bytes.Span[^reader.Remaining..] is [0, ..] ? AttemptKind.Checks
                : AttemptKind.Writes;
        }
        catch (FormatException)
        {
            return AttemptKind.None;
        }
    }

    private static int EstimatedBytes(RegisterCommand command) => OverheadBytes + command.Key.Length + command switch
    {
        RegisterCommand.Put put => put.Value.Bytes.Length,
        RegisterCommand.Transaction transaction => transaction.Steps.Sum(EstimatedBytes),
        RegisterCommand.RenewSessions renewal => renewal.Ids.Count * sizeof(ulong),
        _ => 0,
    };

    private static void Write(CanonicalWriter writer, RegisterCommand command)
    {
        if (command.HasExtras)
        {
            writer.Number((ulong)Tag.Extras);
            writer.Number(command.Session);
            writer.Number(command.Fence);
            writer.Text(command.User);
        }
        if (command.Versions is { } versions)
        {
            writer.Number((ulong)Tag.Versions);
            versions.Write(writer);
        }
        writer.Number((ulong)TagOf(command));
        if (command is not (RegisterCommand.Transaction or RegisterCommand.OfSession))
            writer.Text(command.Key);
        switch (command)
        {
            case RegisterCommand.Put put:
                RegisterFormat.Write(writer, put.Condition);
                RegisterFormat.Write(writer, put.TtlMs);
                writer.Bytes(put.Value.Bytes.Span);
                break;
            case RegisterCommand.Delete:
                RegisterFormat.Write(writer, command.Condition);
                break;
            // The steps come first, so that AttemptIn finds their number.
            case RegisterCommand.Transaction { Attempt: { } number } attempt:
                WriteList(writer, attempt.Then, Write);
                WriteList(writer, attempt.If, Write);
                writer.Incarnation(new Incarnation(number));
                break;
            case RegisterCommand.Transaction transaction:
                WriteList(writer, transaction.If, Write);
                WriteList(writer, transaction.Then, Write);
                WriteList(writer, transaction.Else, Write);
                break;
            case RegisterCommand.OpenSession open:
                writer.Number(open.TimeoutMs);
                break;
            case RegisterCommand.RenewSessions renewal:
                RenewalResult.WriteSessions(writer, renewal.Ids);
                break;
        }
    }

    private static Tag TagOf(RegisterCommand command) => command switch
    {
        RegisterCommand.Put put => put.KeepsLifetime ? Tag.KeepingPut : Tag.Put,
        RegisterCommand.Delete => Tag.Delete,
        RegisterCommand.Get => Tag.Get,
        RegisterCommand.Transaction => command.IsAttempt ? Tag.Attempt : Tag.Transaction,
        RegisterCommand.DeletePrefix => Tag.DeletePrefix,
        RegisterCommand.ForgetFences => Tag.ForgetFences,
        RegisterCommand.OpenSession => Tag.OpenSession,
        RegisterCommand.RenewSession => Tag.RenewSession,
        RegisterCommand.RenewSessions => Tag.RenewSessions,
        RegisterCommand.CloseSession => Tag.CloseSession,
    };

    private static void Write(CanonicalWriter writer, KeyComparison comparison)
    {
        writer.Text(comparison.Key);
        writer.Number((ulong)comparison.Relation);
        writer.Number(comparison.Version);
        writer.Value(comparison.Value);
    }

    private static void WriteList<T>(CanonicalWriter writer, EquatableArray<T> items, Action<CanonicalWriter, T> write)
        where T : IEquatable<T>
    {
        writer.Number((ulong)items.Count);
        foreach (var item in items.AsSpan())
            write(writer, item);
    }

    private static RegisterCommand Read(Value whole, ref CanonicalReader reader, bool isStep, bool isOfAttempt = false)
    {
        var (session, fence, user, versions) = (0UL, 0UL, "", (VersionSet?)null);
        var first = (Tag)reader.Number();
        var tag = first;
        if (tag == Tag.Extras)
            (session, fence, user, tag) = ReadExtras(ref reader);
        if (tag == Tag.Versions)
            (versions, tag) = (VersionSet.Read(ref reader), (Tag)reader.Number());
        RegisterCommand command = tag switch
        {
            Tag.KeepingPut when isStep && !isOfAttempt => throw new FormatException("no such step"),
            Tag.Put or Tag.KeepingPut => new RegisterCommand.Put(
                RegisterFormat.Text(ref reader),
                Condition: RegisterFormat.Number(ref reader),
                TtlMs: RegisterFormat.Number(ref reader),
                Value: RegisterFormat.Value(whole, ref reader))
            {
                KeepsLifetime = tag == Tag.KeepingPut,
            },
            Tag.Delete => new RegisterCommand.Delete(RegisterFormat.Text(ref reader), RegisterFormat.Number(ref reader)),
            Tag.Get when isStep && !isOfAttempt => new RegisterCommand.Get(RegisterFormat.Text(ref reader)),
            _ when isStep => throw new FormatException("no such step"),
            Tag.Transaction => new RegisterCommand.Transaction(
                ReadList(whole, ref reader, ReadComparison), ReadList(whole, ref reader, ReadStep), ReadList(whole, ref reader, ReadStep)),
            Tag.Attempt when versions is null => new RegisterCommand.Transaction(
                Then: ReadList(whole, ref reader, ReadStepOfAttempt), If: ReadList(whole, ref reader, ReadComparison), Else: default)
            {
                Attempt = reader.Incarnation().Number,
            },
            Tag.DeletePrefix => new RegisterCommand.DeletePrefix(RegisterFormat.Text(ref reader)),
            Tag.ForgetFences => new RegisterCommand.ForgetFences(RegisterFormat.Text(ref reader)),
            Tag.OpenSession => new RegisterCommand.OpenSession(reader.Number()),
            Tag.RenewSession => new RegisterCommand.RenewSession(),
            Tag.RenewSessions => new RegisterCommand.RenewSessions(RenewalResult.ReadSessions(ref reader)),
            Tag.CloseSession => new RegisterCommand.CloseSession(),
            _ => throw new FormatException(NoSuchCommand),
        };
        return tag == first ? command : command with { Session = session, Fence = fence, User = user, Versions = versions };
    }

    private static RegisterCommand ReadStep(Value whole, ref CanonicalReader reader) => Read(whole, ref reader, isStep: true);

    private static RegisterCommand ReadStepOfAttempt(Value whole, ref CanonicalReader reader) =>
        Read(whole, ref reader, isStep: true, isOfAttempt: true);

    private static (ulong Session, ulong Fence, string User, Tag Next) ReadExtras(ref CanonicalReader reader) =>
        (reader.Number(), reader.Number(), RegisterFormat.Text(ref reader), (Tag)reader.Number());

    private static KeyComparison ReadComparison(Value whole, ref CanonicalReader reader) => new(
        RegisterFormat.Text(ref reader),
        reader.Number() is <= (ulong)Relation.Greater and var relation ? (Relation)relation : throw new FormatException("no such relation"),
        reader.Number(),
        reader.Flag() ? RegisterFormat.Value(whole, ref reader) : null);

    private static ImmutableArray<T> ReadList<T>(Value whole, ref CanonicalReader reader, RegisterFormat.Reading<T> read)
    {
        var count = reader.Count();
        if (count > RegisterCommand.Transaction.MaxLookups)
            throw new FormatException("a list of the transaction is too long");
        var items = ImmutableArray.CreateBuilder<T>(count);
        while (items.Count < count)
            items.Add(read(whole, ref reader));
        return items.MoveToImmutable();
    }
}
