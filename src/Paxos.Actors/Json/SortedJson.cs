using System.Buffers;
using System.Collections;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Json;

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

    private readonly JsonSerializerOptions options;
    private Output? idle;

    /// <param name="keepsUnions">False: a union with a DateTime fails, because our converter makes its cases ambiguous.</param>
    public SortedJson(JsonSerializerOptions own, bool keepsUnions)
    {
        options = new(own) { NewLine = "\n", Converters = { new Instants() } };
        if (keepsUnions)
            options.TypeInfoResolver = TypeModel.ClassifyingLike(own, own.TypeInfoResolver!);
        // A reference must follow the object that it refers to.
        if (own.ReferenceHandler is null || own.ReferenceHandler == ReferenceHandler.IgnoreCycles)
            options.TypeInfoResolver = options.TypeInfoResolver!.WithAddedModifier(Observe);
        options.MakeReadOnly();
    }

    public byte[] Write<T>(T value)
    {
        var (outer, output) = (current, Interlocked.Exchange(ref idle, null) ?? new Output(options));
        current = output;
        try
        {
            JsonSerializer.Serialize(output.Writer, value, options);
            var bytes = output.Buffer.WrittenSpan.ToArray();
            output.Buffer.ResetWrittenCount();
            output.Writer.Reset();
            Volatile.Write(ref idle, output.Buffer.Capacity <= MaxKeptBytes ? output : null);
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
        private byte[] copy = [];

        public Output(JsonSerializerOptions options)
        {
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

        public ArrayBufferWriter<byte> Buffer { get; } = new();

        public Utf8JsonWriter Writer { get; }

        private static ReadOnlySpan<byte> Blanks => " \t\n"u8;

        public void Begin() => starts.Push(Buffer.WrittenCount + Writer.BytesPending);

        // Inner collections end first, so an item has its final bytes when it is compared.
        public void End(object collection, bool isDictionary)
        {
            var start = starts.Pop();
            if (collection is ICollection { Count: < 2 } || !IsUnordered(collection.GetType()))
                return;
            Writer.Flush();
            var text = MemoryMarshal.AsMemory(Buffer.WrittenMemory).Span[start..].TrimStart((byte)',').TrimStart(Blanks);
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

        // Splits the text at its outermost commas. The text is valid, so a Utf8JsonReader would only cost time.
        private void FindItems(ReadOnlySpan<byte> text)
        {
            items.Clear();
            var (start, depth) = (1, 0);
            for (var at = 1; depth >= 0; at++)
            {
                switch (text[at])
                {
                    case (byte)'"':
                        while (text[++at] != '"')
                            at += text[at] == '\\' ? 1 : 0;
                        break;
                    case (byte)'[' or (byte)'{':
                        depth++;
                        break;
                    case (byte)',' when depth == 0:
                        items.Add((start, at - start));
                        start = at + 1;
                        break;
                    case (byte)']' or (byte)'}' when --depth < 0:
                        items.Add((start, text[start..at].TrimEnd(Blanks).Length));
                        break;
                }
            }
        }

        private void Sort(Span<byte> text)
        {
            if (items is not [var (at, _), _, ..])
                return;
            if (copy.Length < text.Length)
                copy = new byte[Buffer.Capacity];
            text.CopyTo(copy);
            CollectionsMarshal.AsSpan(items).Sort(new ByBytes(copy));
            for (var i = 0; i < items.Count; i++)
            {
                if (i > 0)
                    text[at++] = (byte)',';
                copy.AsSpan(items[i].Start, items[i].Length).CopyTo(text[at..]);
                at += items[i].Length;
            }
        }
    }

    private readonly struct ByBytes(byte[] text) : IComparer<(int Start, int Length)>
    {
        public int Compare((int Start, int Length) x, (int Start, int Length) y) =>
            text.AsSpan(x.Start, x.Length).SequenceCompareTo(text.AsSpan(y.Start, y.Length));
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
