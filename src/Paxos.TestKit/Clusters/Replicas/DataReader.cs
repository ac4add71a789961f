using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.IO.Hashing;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Paxos.Actors.Json;

namespace Paxos.TestKit.Clusters;

/// <summary>Hashes of an object's data. They are comparable only within one process.</summary>
/// <param name="Public">Covers the values that only public members lead to.</param>
/// <param name="Listed">
/// Covers the public values below a member such as an <c>IReadOnlyList</c>. Null: such a member has a class that is no collection of .NET.
/// </param>
/// <param name="Private">Covers all values that are not in <paramref name="Public"/>. 0: there are none.</param>
/// <param name="HasUnordered">True if the data has a collection whose order means nothing.</param>
internal readonly record struct DataPrint(long Public, long? Listed, long Private, bool HasUnordered);

/// <param name="IsPublic">True for a public field, and for the field of a public property without code.</param>
internal sealed record DataField(FieldInfo Field, bool IsPublic)
{
    private static readonly ConcurrentDictionary<Type, DataField[]> Known = [];

    /// <summary>Returns the fields that hold data. A member with [JsonIgnore] has none.</summary>
    public static DataField[] Of(Type type) => Known.GetOrAdd(type, static type =>
    [
        .. from field in IsPair(type) ? type.GetFields(StateMember.Declared) : StateMember.DataFields(type)
           let property = field.DeclaringType!.GetProperties(StateMember.Declared)
               .FirstOrDefault(each => each.Name == StateMember.SourceName(field))
           where property?.GetCustomAttribute<JsonIgnoreAttribute>() is not { Condition: JsonIgnoreCondition.Always }
           let isPlain = property?.GetMethod is { IsPublic: true } getter && getter.IsDefined(typeof(CompilerGeneratedAttribute))
           select new DataField(field, field.IsPublic || isPlain || IsPair(type)),
    ]);

    private static bool IsPair(Type type) => type.IsAssignableTo(typeof(ITuple)) || type.Name == typeof(KeyValuePair<,>).Name;
}

/// <summary>Hashes an object by its fields. It runs no getter of the app, and ignores the order of sets and dictionaries.</summary>
internal sealed class DataReader
{
    private const int MaxDepth = 64;
    private const int MaxValues = 2_000_000;

    private static readonly ConcurrentDictionary<Type, Shape> Shapes = [];

    // The objects on the current path, because data may refer to itself.
    private readonly HashSet<object> open = new(ReferenceEqualityComparer.Instance);
    private bool hasUnordered;
    private bool hasOwnSequence;

    public int Values { get; private set; }

    /// <summary>Returns null if there is too much data.</summary>
    public DataPrint? Read(object owner, DataField[] fields)
    {
        var sum = ReadFields(owner, fields);
        return Values > MaxValues ? null : new(sum.Public, hasOwnSequence ? null : sum.Listed, sum.Listed + sum.Private, hasUnordered);
    }

    private Sum ReadFields(object owner, DataField[] fields)
    {
        var sum = default(Sum);
        for (var i = 0; i < fields.Length; i++)
        {
            var (field, isPublic) = fields[i];
            var part = Read(field.GetValue(owner), field.FieldType);
            sum += (isPublic ? part : part.Hidden).At(i);
        }
        return sum;
    }

    private Sum Read(object? value, Type declared)
    {
        Values++;
        var sum = value is null ? Sum.Of(0) : ReadValue(value, declared);
        // A restore may give such a member another class, such as a JsonElement, or a list in place of an iterator.
        if (declared == typeof(object))
            return sum.Hidden;
        if (!declared.IsInterface || !ShapeOf(declared).IsLoose)
            return sum;
        hasOwnSequence |= value is not null && (value is byte[] || ShapeOf(value.GetType()).Item is null);
        return sum.InList;
    }

    private Sum ReadValue(object value, Type declared)
    {
        if (BytesOf(value) is { } bytes)
        {
            Values += bytes.Length / 256;
            return Sum.Of((long)XxHash3.HashToUInt64(bytes.Span));
        }
        var shape = ShapeOf(value.GetType());
        if (shape.IsScalar)
            return Sum.Of(value is long number ? number : value is ulong unsigned ? (long)unsigned : value.GetHashCode()).At(-1);
        if (Values > MaxValues || open.Count == MaxDepth || !open.Add(value))
            return default;
        // A restore may choose another class for a collection. The class of any other object is data.
        var sum = ReadFields(value, shape.Fields)
            + (shape.Item is null ? Sum.Of(shape.Name) : ReadItems(value, shape, shape.IsOrdered && ShapeOf(declared).IsOrdered));
        open.Remove(value);
        return sum;
    }

    private Sum ReadItems(object items, Shape shape, bool isOrdered)
    {
        hasUnordered |= !isOrdered;
        var (sum, index) = (Sum.Of(1), 0);
        if (shape.IsDefault?.GetValue(items) is true)
            return sum;
        foreach (var item in (IEnumerable)items)
            sum += Read(item, shape.Item!).At(isOrdered ? index++ : 0);
        return sum;
    }

    private static ReadOnlyMemory<byte>? BytesOf(object value) => value switch
    {
        byte[] bytes => bytes,
        Memory<byte> bytes => bytes,
        ReadOnlyMemory<byte> bytes => bytes,
        _ => default(ReadOnlyMemory<byte>?),
    };

    private static Shape ShapeOf(Type type) => Shapes.GetOrAdd(type, static type => new Shape(Nullable.GetUnderlyingType(type) ?? type));

    private readonly record struct Sum(long Public, long Listed, long Private)
    {
        public Sum Hidden => new(0, 0, Public + Listed + Private);

        public Sum InList => new(0, Public + Listed, Private);

        public static Sum Of(long hash) => new(Mix(hash, -2), 0, 0);

        public static Sum operator +(Sum left, Sum right) =>
            new(left.Public + right.Public, left.Listed + right.Listed, left.Private + right.Private);

        /// <summary>Ties the values to each other and to a position, so that a sum does not hide an exchange.</summary>
        public Sum At(int position) => new(
            Public == 0 ? 0 : Mix(Public, position),
            Listed == 0 ? 0 : Mix(Listed + Public, position),
            Private == 0 ? 0 : Mix(Private + Listed + Public, position));

        private static long Mix(long hash, int position)
        {
            Span<byte> bytes = stackalloc byte[sizeof(long)];
            BitConverter.TryWriteBytes(bytes, hash);
            return (long)XxHash3.HashToUInt64(bytes, position);
        }
    }

    private sealed class Shape(Type type)
    {
        private static readonly string[] Sequences =
            ["IList`1", "IReadOnlyList`1", "Queue`1", "Stack`1", "LinkedList`1", "IImmutableQueue`1", "IImmutableStack`1"];

        public long Name { get; } = type.Name.GetHashCode(StringComparison.Ordinal);

        public bool IsScalar { get; } =
            StateMember.IsScalar(type) || (StateMember.IsOfLibrary(type) && type.IsAssignableTo(typeof(IFormattable)));

        public DataField[] Fields { get; } =
            IsCollection(type) && type.IsDefined(typeof(CompilerGeneratedAttribute)) ? [] : DataField.Of(type);

        /// <summary>Null: the type is no collection of .NET. Any other sequence could run the app's code.</summary>
        public Type? Item { get; } = !IsCollection(type) ? null
            : Array.Find(type.GetInterfaces(), each => each.Name == typeof(IEnumerable<>).Name)?.GenericTypeArguments[0] ?? typeof(object);

        /// <summary>True for an interface that a sequence may implement without being a collection of .NET.</summary>
        public bool IsLoose { get; } = type.IsAssignableTo(typeof(IEnumerable)) && type.Namespace != typeof(ImmutableList).Namespace;

        public bool IsOrdered { get; } = type.GetInterfaces().Append(type).Any(each => Sequences.Contains(each.Name));

        /// <summary>The default value of an ImmutableArray cannot be enumerated.</summary>
        public PropertyInfo? IsDefault { get; } = type.IsValueType ? type.GetProperty(nameof(IsDefault), typeof(bool)) : null;

        private static bool IsCollection(Type? type) => type is not null && (IsCollection(type.BaseType) || type.IsArray
            // The compiler makes such a class for a collection expression.
            || type.Name.StartsWith("<>z__ReadOnly", StringComparison.Ordinal)
            || (type.IsAssignableTo(typeof(IEnumerable)) && type.Namespace?.Split('.') is ["System", "Collections", ..]));
    }
}
