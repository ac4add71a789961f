using System.Buffers;
using System.Collections;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Registers;

/// <summary>Writes JSON that is equal in all processes. The items of an unordered collection are sorted by their bytes.</summary>
/// <remarks>
/// It sorts the written text instead of converting the collections, so all options and converters of the app apply. Digests cover these
/// bytes, so they may change only with the log rules.
/// </remarks>
internal sealed class SortedJson
{
    private const int MaxKeptBytes = 64 * 1024;

    private static readonly ConcurrentDictionary<Type, bool> Unordered = [];

    private static readonly string[] UnorderedNames =
        ["IDictionary", "IReadOnlyDictionary", "ISet", "IReadOnlySet", "IImmutableSet", "ILookup", "ConcurrentBag"];

    private static readonly string[] OrderedNames =
    [
        "SortedDictionary", "SortedList", "SortedSet", "ImmutableSortedDictionary", "ImmutableSortedSet", "OrderedDictionary",
    ];

    [ThreadStatic]
    private static Output? current;

    [ThreadStatic]
    private static Output? idle;

    private readonly JsonSerializerOptions options;

    public SortedJson(JsonSerializerOptions own)
    {
        options = new(own) { NewLine = "\n", Converters = { new Instants() } };
        // A reference must follow the object that it refers to.
        if (own.ReferenceHandler is null || own.ReferenceHandler == ReferenceHandler.IgnoreCycles)
            options.TypeInfoResolver = own.TypeInfoResolver!.WithAddedModifier(Observe);
        options.MakeReadOnly();
    }

    public byte[] Write<T>(T value)
    {
        var (outer, output) = (current, idle?.Options == options ? idle : new Output(options));
        (current, idle) = (output, null);
        try
        {
            JsonSerializer.Serialize(output.Writer, value, options);
            var bytes = output.Buffer.WrittenSpan.ToArray();
            output.Buffer.ResetWrittenCount();
            output.Writer.Reset();
            idle = output.Buffer.Capacity <= MaxKeptBytes ? output : null;
            return bytes;
        }
        finally
        {
            current = outer;
        }
    }

    private static void Observe(JsonTypeInfo info)
    {
        var isCollection = info.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary;
        // The actual type behind an interface decides.
        if (!isCollection || !(info.Type.IsInterface || IsUnordered(info.Type)))
            return;
        var (before, after) = (info.OnSerializing, info.OnSerialized);
        info.OnSerializing = items =>
        {
            before?.Invoke(items);
            current?.Begin();
        };
        info.OnSerialized = items =>
        {
            current?.End(items, isDictionary: info.Kind == JsonTypeInfoKind.Dictionary);
            after?.Invoke(items);
        };
    }

    // A Dictionary keeps the order of its additions only until an item is removed, and a restore changes its free places.
    private static bool IsUnordered(Type collection) => Unordered.GetOrAdd(collection, static type =>
    {
        // The nested types of .NET list the keys or the values of their owners.
        var owner = type.IsNested && StateMember.IsOfLibrary(type) ? type.DeclaringType! : type;
        List<Type> kinds = [.. owner.GetInterfaces()];
        for (var each = owner; each is not null; each = each.BaseType)
            kinds.Add(each);
        var names = kinds.Where(StateMember.IsOfLibrary).Select(Remedy.NameOf).ToList();
        return names.Exists(UnorderedNames.Contains) && !names.Exists(OrderedNames.Contains);
    });

    private sealed class Output
    {
        private readonly Stack<int> starts = [];
        private readonly List<(int Start, int Length)> items = [];

        public Output(JsonSerializerOptions options)
        {
            Options = options;
            Writer = new(Buffer, new JsonWriterOptions
            {
                Encoder = options.Encoder,
                Indented = options.WriteIndented,
                IndentCharacter = options.IndentCharacter,
                IndentSize = options.IndentSize,
                NewLine = options.NewLine,
                MaxDepth = options.MaxDepth,
                SkipValidation = true,
            });
        }

        public JsonSerializerOptions Options { get; }

        public ArrayBufferWriter<byte> Buffer { get; } = new();

        public Utf8JsonWriter Writer { get; }

        public void Begin() => starts.Push(Buffer.WrittenCount + Writer.BytesPending);

        // Inner collections end first, so an item has its final bytes when it is compared.
        public void End(object collection, bool isDictionary)
        {
            var start = starts.Pop();
            if (collection is ICollection { Count: < 2 } || !IsUnordered(collection.GetType()))
                return;
            Writer.Flush();
            var text = MemoryMarshal.AsMemory(Buffer.WrittenMemory).Span[start..].TrimStart(", \t\n"u8);
            // A converter of the app may have written the collection somewhere else.
            if (text.IsEmpty)
                return;
            FindItems(text);
            // A derived collection begins with its discriminator. A derived set then has its items in one more property.
            if (!isDictionary && text[0] == '{')
            {
                text = text[items[^1].Start..];
                FindItems(text = text[text.IndexOf((byte)'[')..]);
            }
            else if (collection is ICollection { Count: var count } && items.Count > count)
            {
                items.RemoveRange(0, items.Count - count);
            }
            Sort(text);
        }

        private void FindItems(ReadOnlySpan<byte> text)
        {
            items.Clear();
            var reader = new Utf8JsonReader(text, new JsonReaderOptions { MaxDepth = int.MaxValue });
            reader.Read();
            while (reader.Read() && reader.CurrentDepth > 0)
            {
                var start = (int)reader.TokenStartIndex;
                reader.Skip();
                items.Add((start, (int)reader.BytesConsumed - start));
            }
        }

        // All items have the same separator between them.
        private void Sort(Span<byte> text)
        {
            if (items is not [var first, var second, ..])
                return;
            var copy = ArrayPool<byte>.Shared.Rent(text.Length);
            text.CopyTo(copy);
            var separator = copy.AsSpan((first.Start + first.Length)..second.Start);
            items.Sort((one, other) => copy.AsSpan(one.Start, one.Length).SequenceCompareTo(copy.AsSpan(other.Start, other.Length)));
            var at = first.Start;
            foreach (var (start, length) in items)
            {
                if (at > first.Start)
                {
                    separator.CopyTo(text[at..]);
                    at += separator.Length;
                }
                copy.AsSpan(start, length).CopyTo(text[at..]);
                at += length;
            }
            ArrayPool<byte>.Shared.Return(copy);
        }
    }

    // The serializer would write the offset of the process's time zone. A reader gets its own local time from any offset.
    private sealed class Instants() : Scalars.Reading<DateTime>(JsonMetadataServices.DateTimeConverter)
    {
        public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetDateTime();

        public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options)
        {
            if (value.Kind == DateTimeKind.Local)
                writer.WriteStringValue(new DateTimeOffset(value.ToUniversalTime()));
            else
                writer.WriteStringValue(value);
        }

        public override void WriteAsPropertyName(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options)
        {
            if (value.Kind == DateTimeKind.Local)
                JsonMetadataServices.DateTimeOffsetConverter.WriteAsPropertyName(writer, value.ToUniversalTime(), options);
            else
                base.WriteAsPropertyName(writer, value, options);
        }
    }
}
