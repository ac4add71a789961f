using System.Collections.Concurrent;
using Akka.Event;
using Paxos.Remoting;

namespace Paxos.Actors.Registers;

/// <summary>Warns once for each type if JSON changes a value on its way.</summary>
internal sealed class ValueWarnings(ILoggingAdapter logger)
{
    private const int MaxCharacters = 300;

    private readonly ConcurrentDictionary<Type, bool> dropped = new();
    private readonly ConcurrentDictionary<Type, bool> changed = new();
    private readonly ConcurrentDictionary<(string Machine, string Part, Type Type), bool> checkedParts = new();

    /// <summary>Returns a codec with the same bytes that warns in the log of the store, if the store has one.</summary>
    public static ICodec<T> Watch<T>(IRegisterStore store, ICodec<T> codec) => (store as IHasContext)?.ValueWarnings?.Watch(codec) ?? codec;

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

    public bool HasReportedUnknown(Type type) => dropped.ContainsKey(type);

    /// <summary>Warns of a stored property that the type lacks. It may be misspelled, or another release of the app may use it.</summary>
    /// <param name="isUpdate">True if an update has read the value.</param>
    public void ReportUnknown(Type type, string key, string path, bool isUpdate)
    {
        if (!dropped.TryAdd(type, true))
            return;
        logger.Warning(
            "{0} has dropped the property {1} from the register '{2}' while decoding it, because the type {3} has no property that fits "
            + "its name and value. An update erases such a property. Correct it, or give the type a [JsonExtensionData] property if "
            + "another release of the app uses it. This is logged once for each type.",
            isUpdate ? "UpdateAsync" : "A read",
            UntrustedText.Printable(path, MaxCharacters), UntrustedText.Printable(key, MaxCharacters), type);
    }

    private sealed class Watched<T>(JsonCodec<T> json, ValueWarnings warnings) : ICodec<T>
    {
        private readonly Action<string> report = change => warnings.Report(typeof(T), change);

        public ReadOnlyMemory<byte> Encode(T value) => json.Encode(value, warnings.changed.ContainsKey(typeof(T)) ? null : report);

        public T Decode(ReadOnlyMemory<byte> bytes) => json.Decode(bytes);
    }
}
