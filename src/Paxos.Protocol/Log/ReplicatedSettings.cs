namespace Paxos.Protocol.Log;

/// <summary>All settings that applying an entry reads. They are part of a replica's state, so that a replay reads only the log.</summary>
/// <param name="Machine">See <see cref="IStateMachine.Settings"/>.</param>
internal sealed record ReplicatedSettings(LogSettings Log, Value Machine = default)
{
    public void Write(CanonicalWriter writer)
    {
        writer.Duration(Log.SessionTimeout);
        writer.Number((ulong)Log.SessionMaxInFlight);
        writer.Duration(Log.IdempotencyKeep);
        writer.Number((ulong)Log.IdempotencyMax);
        writer.Number((ulong)Log.IdempotencyMaxBytes);
        writer.Number((ulong)Log.SessionResultsBytes);
        writer.Number((ulong)Log.DigestInterval);
        writer.Number((ulong)Log.DueMaxPerSlot);
        writer.Bytes(Machine.Bytes.Span);
    }

    /// <exception cref="FormatException">The bytes end too early, or a value is out of range.</exception>
    public static ReplicatedSettings Read(ref CanonicalReader reader) => new(
        new LogSettings
        {
            SessionTimeout = Duration(ref reader),
            SessionMaxInFlight = AtLeastOne(ref reader),
            IdempotencyKeep = Duration(ref reader),
            IdempotencyMax = AtLeastOne(ref reader),
            IdempotencyMaxBytes = AtLeastOne(ref reader),
            SessionResultsBytes = AtLeastOne(ref reader),
            DigestInterval = AtLeastOne(ref reader),
            DueMaxPerSlot = AtLeastOne(ref reader),
        },
        new Value(reader.Bytes().ToArray()));

    private static TimeSpan Duration(ref CanonicalReader reader) =>
        reader.Duration() is { Ticks: >= 0 } duration ? duration : throw new FormatException("A duration is negative");

    private static int AtLeastOne(ref CanonicalReader reader) =>
        reader.Number() is >= 1 and <= int.MaxValue and var number ? (int)number : throw new FormatException("A setting is out of range");
}
