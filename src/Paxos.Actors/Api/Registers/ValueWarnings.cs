using System.Collections.Concurrent;
using Akka.Event;
using Paxos.Actors.Registers.Json;
using Paxos.Remoting;

namespace Paxos.Actors.Registers;

/// <summary>Warns once for each type if JSON changes a value on its way.</summary>
internal sealed class ValueWarnings(ILoggingAdapter logger, UnreadableValues skipped)
{
    private const int MaxCharacters = 300;

    private readonly ConcurrentDictionary<Type, bool> dropped = new();
    private readonly ConcurrentDictionary<Type, bool> changed = new();
    private readonly ConcurrentDictionary<Type, bool> read = new();
    private readonly ConcurrentDictionary<(Type Type, Type Owner, string Name), bool> unreadable = new();
    private readonly ConcurrentDictionary<(string Machine, string Part, Type Type), bool> checkedParts = new();

    /// <summary>Reports the values that JSON or another codec cannot read at all.</summary>
    public UnreadableValues Unreadable => skipped;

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

    /// <summary>Warns at the first read of a type if JSON cannot set one of its properties.</summary>
    public void CheckSetters<T>(string key, ICodec<T> codec)
    {
        if (codec is not JsonCodec<T> json || !read.TryAdd(typeof(T), true) || json.UnsetMember is not { } problem)
            return;
        logger.Warning(
            "The register '{0}' is read as a {1}. Reads ignore the stored value of one of its properties, and an update erases it. {2} "
            + "This is logged once for each type.",
            UntrustedText.Printable(key, MaxCharacters), typeof(T), problem);
    }

    public bool HasReportedUnknown(Type type) => dropped.ContainsKey(type);

    /// <summary>Warns of a stored property that the type lacks. It may be misspelled, or another release of the app may use it.</summary>
    public void ReportUnknown(Type type, string key, string path)
    {
        if (!dropped.TryAdd(type, true))
            return;
        (key, path) = (UntrustedText.Printable(key, MaxCharacters), UntrustedText.Printable(path, MaxCharacters));
        // Alerts search for the released words "UpdateAsync has dropped the property ... from the register ...".
        logger.Warning(
            "The register '{0}' has the property {1} that the type {2} lacks. Reads ignore it, and an update erases it. Once UpdateAsync "
            + "has dropped the property {3} from the register '{4}', its value is lost. Correct the name, or give the type a "
            + "[JsonExtensionData] property if another release of the app uses it. This is logged once for each type.",
            key, path, type, path, key);
    }

    /// <summary>Warns of a stored property that the type has, but cannot read.</summary>
    public void ReportUnreadable(Type type, string key, UnreadableProperty property)
    {
        if (!unreadable.TryAdd((type, property.Owner, property.Name), true))
            return;
        logger.Warning(
            "The register '{0}' has the property {1} with a value that does not fit {2}.{3}. Reads ignore it, and an update erases it "
            + "unless the type has extension data. Correct the value. This is logged once for each type and property.",
            UntrustedText.Printable(key, MaxCharacters), UntrustedText.Printable(property.Path, MaxCharacters),
            property.Owner, property.Name);
    }

    private sealed class Watched<T>(JsonCodec<T> json, ValueWarnings warnings) : ICodec<T>
    {
        private readonly Action<string> report = change => warnings.Report(typeof(T), change);

        public ReadOnlyMemory<byte> Encode(T value) => json.Encode(value, warnings.changed.ContainsKey(typeof(T)) ? null : report);

        public T Decode(ReadOnlyMemory<byte> bytes) => json.Decode(bytes);
    }
}
