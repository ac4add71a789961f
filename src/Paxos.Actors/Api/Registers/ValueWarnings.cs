using System.Collections.Concurrent;
using Akka.Event;

namespace Paxos.Actors.Registers;

/// <summary>Warns once for each type if JSON changes a command or a result of a state machine.</summary>
internal sealed class ValueWarnings(ILoggingAdapter logger, UnreadableValues skipped)
{
    private readonly ConcurrentDictionary<Type, bool> changed = new();
    private readonly ConcurrentDictionary<(string Machine, string Part, Type Type), bool> checkedParts = new();

    /// <summary>Reports the values that JSON or another codec cannot read at all.</summary>
    public UnreadableValues Unreadable => skipped;

    /// <summary>Returns a codec with the same bytes that warns of a changed value.</summary>
    public ICodec<T> Watch<T>(ICodec<T> codec) => codec is JsonCodec<T> json ? new Watched<T>(json, this) : codec;

    /// <param name="change">Names the member and the remedy. Null: nothing changes.</param>
    public void Report(Type type, string? change)
    {
        if (change is not null && changed.TryAdd(type, true))
            logger.Warning("A {0} is not read back as it was. {1} This is logged once for each type.", type, change);
    }

    /// <summary>Warns if JSON cannot read a type of a state machine. The machine still starts, because the member may stay null.</summary>
    /// <param name="part">"state", "command" or "result".</param>
    public void CheckReadable<T>(string machine, string part, ICodec<T> codec)
    {
        if (codec is not JsonCodec<T> json || !checkedParts.TryAdd((machine, part, typeof(T)), true))
            return;
        foreach (var problem in json.UnreadableMembers)
            logger.Warning("A {0} of the state machine '{1}' ({2}) may be unreadable. {3}", part, machine, typeof(T), problem);
    }

    private sealed class Watched<T>(JsonCodec<T> json, ValueWarnings warnings) : ICodec<T>
    {
        private readonly Action<string> report = change => warnings.Report(typeof(T), change);

        public ReadOnlyMemory<byte> Encode(T value) => json.Encode(value, warnings.changed.ContainsKey(typeof(T)) ? null : report);

        public T Decode(ReadOnlyMemory<byte> bytes) => json.Decode(bytes);
    }
}
