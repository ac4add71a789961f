using System.Text.Json;

namespace Paxos.Actors.StateMachines;

/// <summary>
/// The names, types and enum numbers in the JSON of one type. A shape is a list of these, in which the first is the root. They refer to
/// each other by their positions, because types may be recursive, and the names of classes must not matter.
/// </summary>
internal sealed record JsonShape
{
    /// <summary>True if nothing is recorded about the content, except perhaps <see cref="Scalar"/> or <see cref="Cases"/>.</summary>
    public bool IsOpaque { get; set; }

    /// <summary>The name of the type of a number, a text or a boolean. A record from log rules 13 lacks it.</summary>
    public string? Scalar { get; set; }

    /// <inheritdoc cref="Json.TypeModel.Token"/>
    public JsonTokenType Token { get; set; }

    /// <summary>Null unless this is a value type.</summary>
    public bool? IsNullable { get; set; }

    /// <summary>The properties that decoding sets, by their names in JSON.</summary>
    public Dictionary<string, int>? Properties { get; set; }

    /// <summary>The properties that are written, but not read. In a record, also those of earlier releases.</summary>
    public List<string>? Computed { get; set; }

    /// <summary>For a case of a union: the properties that an earlier release lacks, so that older commands may lack them too.</summary>
    public List<string>? Added { get; set; }

    /// <summary>True if decoding keeps unknown properties.</summary>
    public bool HasExtensionData { get; set; }

    /// <summary>The name of the property that selects one of the <see cref="Subtypes"/>.</summary>
    public string? Discriminator { get; set; }

    public Dictionary<string, int>? Subtypes { get; set; }

    /// <summary>The cases of a union, or the subtypes that a classifier selects. JSON lacks their names, so these may change.</summary>
    public Dictionary<string, int>? Cases { get; set; }

    /// <summary>The items of a collection, or the values of a dictionary.</summary>
    public int? Items { get; set; }

    public int? Keys { get; set; }

    /// <summary>The members of an enum with their numbers. A member that is written as its name has none.</summary>
    public Dictionary<string, decimal?>? Members { get; set; }

    /// <summary>The names that later releases have given to the numbers of <see cref="Members"/>.</summary>
    public Dictionary<string, decimal?>? Respelled { get; set; }

    public bool IsFlags { get; set; }

    /// <summary>Tests the classifier that selects one of the <see cref="Cases"/>. Null: there is none, or this is a stored shape.</summary>
    internal CaseCheck? Classifier { get; set; }

    /// <summary>True if nothing is known of the content, for example because the app has a converter for it.</summary>
    internal bool IsUnknown => IsOpaque && Scalar is null && Cases is null;

    internal bool IsUnion => IsOpaque && Cases is not null;

    /// <summary>The names of the subtypes and the cases.</summary>
    internal IEnumerable<string> Types => (Subtypes ?? []).Concat(Cases ?? []).Select(each => each.Key);

    internal string Form =>
        Keys is not null ? "a dictionary" : Items is not null ? "a list" : Properties is not null ? "an object" : "a value";

    /// <summary>The limits of an integer type, or null.</summary>
    internal (Int128 Min, Int128 Max)? Range => Scalar switch
    {
        nameof(SByte) => (sbyte.MinValue, sbyte.MaxValue),
        nameof(Byte) => (0, byte.MaxValue),
        nameof(Int16) => (short.MinValue, short.MaxValue),
        nameof(UInt16) => (0, ushort.MaxValue),
        nameof(Int32) => (int.MinValue, int.MaxValue),
        nameof(UInt32) => (0, uint.MaxValue),
        nameof(Int64) => (long.MinValue, long.MaxValue),
        nameof(UInt64) => (0, ulong.MaxValue),
        _ => null,
    };

    /// <summary>True if this scalar reads each value of the other one exactly, or if one of them is not recorded.</summary>
    internal bool Includes(JsonShape other) => Scalar is null || other.Scalar is null || Scalar == other.Scalar
        || (other.Range is var (min, max) && (Range is { } own
            ? own.Min <= min && max <= own.Max
            : Scalar is nameof(Decimal) or nameof(Int128) || (Scalar == nameof(Double) && max <= uint.MaxValue)));
}
