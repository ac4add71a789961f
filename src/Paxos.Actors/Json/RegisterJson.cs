using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Json;

/// <summary>The JSON of registers, which people write too. A value reads as its author meant it, or not at all.</summary>
internal static class RegisterJson
{
    /// <summary>The options that write a value, and describe its type. They take only exact names, so every type is valid.</summary>
    public static readonly JsonSerializerOptions Options = new(PlainJson.NewOptions())
    {
        TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(info => TypeModel.Classify(info, Plain)),
        ReadCommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
        AllowOutOfOrderMetadataProperties = true,
        NumberHandling = JsonNumberHandling.AllowReadingFromString,
        Converters =
        {
            EnumNames.Instance, new Scalars.Booleans(), new Scalars.Strings(), new Scalars.Durations(),
            new Dates.OfDateTime(), new Dates.OfDateTimeOffset(), new Dates.OfDateOnly(),
        },
    };

    private static readonly JsonSerializerOptions ExactCase = new(Options)
    {
        TypeInfoResolver = Options.TypeInfoResolver.WithAddedModifier(UnsetProperties.Guard)
            .WithAddedModifier(info => UnknownProperties.RefuseInCases(info, Plain, ignoresCase: true)),
    };

    private static readonly JsonSerializerOptions AnyCase = new(ExactCase) { PropertyNameCaseInsensitive = true };

    private static readonly JsonSerializerOptions PlainAnyCase = new(PlainJson.Options) { PropertyNameCaseInsensitive = true };

    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Reading = [];

    static RegisterJson()
    {
        Options.MakeReadOnly();
        ExactCase.MakeReadOnly();
        AnyCase.MakeReadOnly();
        PlainAnyCase.MakeReadOnly();
    }

    /// <summary>Returns the options that read this type. They write the same bytes as <see cref="Options"/>.</summary>
    public static JsonSerializerOptions OptionsOf<T>() => OptionsOf(Cache<T>.Model);

    /// <summary>Returns the options that read a register for which the app has options of its own.</summary>
    public static JsonSerializerOptions ReadingWith(JsonSerializerOptions options) => Reading.GetValue(options, static own =>
    {
        var reading = EnumNames.AddedTo(own);
        reading.TypeInfoResolver = reading.TypeInfoResolver!.WithAddedModifier(
            info => UnknownProperties.RefuseInCases(info, union => TypeModel.Of(own, union), own.PropertyNameCaseInsensitive));
        return reading;
    });

    /// <exception cref="JsonException">The text is not JSON, does not fit the type, or has more than one meaning.</exception>
    public static T Read<T>(ReadOnlyMemory<byte> bytes)
    {
        using var names = new NameCheck(ToUtf8(bytes).Span, !Cache<T>.Model.NeedsExactCase);
        return JsonSerializer.Deserialize<T>(names.Check(Cache<T>.Model), OptionsOf<T>())!;
    }

    /// <inheritdoc cref="Read{T}"/>
    public static object? Read(ReadOnlySpan<byte> json, Type type)
    {
        var model = TypeModel.Of(Options, type);
        using var names = new NameCheck(json, !model.NeedsExactCase);
        return JsonSerializer.Deserialize(names.Check(model), type, OptionsOf(model));
    }

    /// <summary>Returns the text as UTF-8 without a byte order mark. Windows PowerShell saves files as UTF-16.</summary>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Span is not [0xFF or 0xFE or 0, ..])
            return bytes.Span.StartsWith(Encoding.UTF8.Preamble) ? bytes[Encoding.UTF8.Preamble.Length..] : bytes;
        using var reader = new StreamReader(new ReadOnlyMemoryStream(bytes));
        return Encoding.UTF8.GetBytes(reader.ReadToEnd());
    }

    private static JsonSerializerOptions OptionsOf(TypeModel model) => model.NeedsExactCase ? ExactCase : AnyCase;

    private static TypeModel Plain(Type union) =>
        TypeModel.Of(PlainJson.Options, union) is { NeedsExactCase: true } exact ? exact : TypeModel.Of(PlainAnyCase, union);

    // This is a property, so that an invalid type fails with the serializer's own exception.
    private static class Cache<T>
    {
        public static TypeModel Model => field ??= TypeModel.Of(Options, typeof(T));
    }
}
