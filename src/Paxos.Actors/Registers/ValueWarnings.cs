using System.Collections.Concurrent;
using Akka.Event;

namespace Paxos.Actors.Registers;

/// <summary>Warns once for each type if JSON changes a result of a state machine. Its command is applied by then.</summary>
internal sealed class ValueWarnings(ILoggingAdapter logger, UnreadableValues skipped)
{
    private readonly ConcurrentDictionary<Type, bool> changed = new();

    /// <summary>Reports the values that JSON or another codec cannot read at all.</summary>
    public UnreadableValues Unreadable => skipped;

    /// <summary>Returns a codec with the same bytes that warns of a changed value.</summary>
    public ICodec<T> Watch<T>(ICodec<T> codec) => codec is JsonCodec<T> json ? new Watched<T>(json, this) : codec;

    /// <param name="change">Names the member and the remedy. Null: nothing changes.</param>
    private void Report(Type type, string? change)
    {
        if (change is not null && changed.TryAdd(type, true))
            logger.Warning("A {0} is not read back as it was. {1} This is logged once for each type.", type, change);
    }

    private sealed class Watched<T>(JsonCodec<T> json, ValueWarnings warnings) : ICodec<T>
    {
        private readonly Action<string> report = change => warnings.Report(typeof(T), change);

        public ReadOnlyMemory<byte> Encode(T value) => json.Encode(value, warnings.changed.ContainsKey(typeof(T)) ? null : report);

        public T Decode(ReadOnlyMemory<byte> bytes) => json.Decode(bytes);
    }
}
