using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Paxos.Actors.Json;
using Paxos.Remoting;

namespace Paxos.Actors.Registers;

/// <summary>
/// Encodes values with System.Text.Json, and refuses a value that would not be read back whole. With the default options, it is the default
/// codec of state machines for all types except strings and bytes, and writes enums as numbers. Outside of state machines, it then reads
/// like <see cref="RegisterCodec.For"/>.
/// </summary>
/// <example><code>new JsonCodec&lt;(string, int)&gt;(new JsonSerializerOptions { IncludeFields = true })</code></example>
public sealed class JsonCodec<T> : ICodec<T>
{
    private const int MaxCauseCharacters = 2000;

    private readonly JsonSerializerOptions options;
    private long encoded;

    /// <param name="options">
    /// Null: the defaults of System.Text.Json, whatever its switches say. They must be the same on all nodes, and cannot change afterwards.
    /// </param>
    /// <exception cref="InvalidOperationException">Reflection is off, and the options have no resolver of their own.</exception>
    public JsonCodec(JsonSerializerOptions? options = null)
    {
        if (!JsonSerializer.IsReflectionEnabledByDefault && options?.TypeInfoResolver is null)
        {
            throw new InvalidOperationException(
                $"The type {typeof(T).Name} is stored as JSON, but this app has turned reflection off in System.Text.Json. Set the "
                + "project's property JsonSerializerIsReflectionEnabledByDefault to true. A file-based app needs the line "
                + "'#:property PublishAot=false'.");
        }
        (this.options, ReadsRegisters) = (options ?? PlainJson.Options, options is null);
        this.options.MakeReadOnly(populateMissingResolver: true);
    }

    /// <summary>The options with which this codec reads and writes.</summary>
    internal JsonSerializerOptions Options => options == RegisterJson.Options ? RegisterJson.OptionsOf<T>() : options;

    /// <summary>Why some values of the type would not be read back whole.</summary>
    internal List<string> TypeProblems => TypeCheck.Losses(options, typeof(T));

    /// <summary>Like <see cref="TypeProblems"/>, but also finds the changes that <see cref="Encode(T)"/> accepts.</summary>
    internal List<string> TypeChanges => TypeCheck.Losses(options, typeof(T), isStrict: true);

    /// <summary>The members that JSON cannot read, each with its remedy. A value works as long as they are null.</summary>
    internal IEnumerable<string> UnreadableMembers => TypeCheck.Unreadable(options, typeof(T));

    /// <summary>True for a codec of a register without options of the app. It reads with <see cref="RegisterJson"/>.</summary>
    internal bool IsLenient => options == RegisterJson.Options || (IsExact && options == PlainJson.Options);

    /// <summary>A codec with the same bytes that refuses any change of a value, and reads the names of enums.</summary>
    internal JsonCodec<T> InRegister => field ??= new(options) { IsExact = true, Reading = RegisterJson.ReadingWith(options) };

    internal TypeModel Model => field ??= TypeModel.Of(options, typeof(T));

    /// <summary>Like <see cref="Unchecked"/>, but writes the same bytes in every process.</summary>
    internal JsonCodec<T> Sorted => field ??= new(options) { IsChecked = false, Sorting = new(options, keepsUnions: true) };

    /// <summary>Encodes results for log rules below 14, including the failures that the switches of the app cause.</summary>
    internal JsonCodec<T> OfOldResults =>
        field ??= new(options == PlainJson.Options ? JsonSerializerOptions.Default : options) { IsChecked = false };

    /// <summary>Encodes results for log rules 14, including their failures.</summary>
    internal JsonCodec<T> OfOldSortedResults =>
        field ??= new(OfOldResults.options) { IsChecked = false, Sorting = new(OfOldResults.options, keepsUnions: false) };

    /// <summary>True: outside of a state machine, it decodes like <see cref="InRegister"/>.</summary>
    internal bool ReadsRegisters { get; init; }

    /// <summary>True for the state of a machine, whose commands would change one object before a snapshot, and two after it.</summary>
    internal bool RefusesSharing { get; init; }

    private bool IsExact { get; init; }

    private JsonSerializerOptions? Reading { get; init; }

    private JsonSerializerOptions Strict =>
        field ??= new(Options) { TypeInfoResolver = Options.TypeInfoResolver!.WithAddedModifier(UnknownProperties.Refuse) };

    private SortedJson? Sorting { get; init; }

    private bool IsChecked { get; init; } = true;

    /// <exception cref="ArgumentException">The value would not be read back whole. The message names the member and the remedy.</exception>
    public ReadOnlyMemory<byte> Encode(T value) => Encode(value, IsExact ? static change => throw NotWhole(change) : null);

    /// <param name="onChange">Gets the member and the remedy if the value is accepted, but is not read back exactly.</param>
    internal ReadOnlyMemory<byte> Encode(T value, Action<string>? onChange)
    {
        if (!IsChecked)
            return EncodeUnchecked(value, onChange);
        try
        {
            var bytes = JsonSerializer.SerializeToUtf8Bytes(value, options);
            var copy = Deserialize(bytes);
            var change = onChange is null ? null : new ValueCheck(Model, isStrict: true, RefusesSharing).Problem(value, copy);
            // The strict check includes the other one, so a usual value needs only one pass.
            if (onChange is not null && change is null)
                return bytes;
            if (new ValueCheck(Model).Problem(value, copy) is { } loss)
                throw NotWhole(loss);
            if (change is not null)
                onChange!(change);
            return bytes;
        }
        catch (UnsetProperties.LostValueException e)
        {
            throw NotWhole(e.Message, e);
        }
        // A getter of IPAddress throws SocketException.
        catch (Exception e) when (e is JsonException or NotSupportedException or InvalidOperationException or SocketException)
        {
            throw NotWhole(TypeProblems.Concat(UnreadableMembers).FirstOrDefault() ?? $"{e.Message} {Remedy.OwnCodec}", e);
        }
    }

    public T Decode(ReadOnlyMemory<byte> bytes)
    {
        if (ReadsRegisters && !MachineReading.IsActive)
            return InRegister.Decode(bytes);
        try
        {
            return Deserialize(bytes);
        }
        // NotSupportedException: JSON cannot create this type, for example an abstract type without declared derived types.
        catch (Exception e) when (e is JsonException or NotSupportedException)
        {
            // The message quotes stored text. That of a state machine must stay as it is, because it may become a command's result.
            var cause = IsLenient ? UntrustedText.Printable(WithPath(e), MaxCauseCharacters) : e.Message;
            throw new FormatException($"The bytes are not a {typeof(T).Name} in JSON: {cause}", e);
        }
    }

    /// <summary>Returns the path of a property whose data decoding ignores in these bytes, such as "$.Zip", or null.</summary>
    internal string? UnknownProperty(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            JsonSerializer.Deserialize<T>(bytes.Span, Strict);
            return null;
        }
        catch (JsonException e)
        {
            return e.Path ?? "$";
        }
    }

    /// <summary>Returns a codec with the same bytes that refuses nothing. Nodes of all versions must give a command the same result.</summary>
    internal JsonCodec<T> Unchecked() => new(options) { IsChecked = false };

    private static ArgumentException NotWhole(string problem, Exception? cause = null) =>
        new($"The value would not be read back whole. {problem}", cause);

    // The serializer adds the path only to its own messages.
    private static string WithPath(Exception e) =>
        e is JsonException { Path: { } path } && !e.Message.Contains(" Path: ", StringComparison.Ordinal)
            ? $"{e.Message} Path: {path}"
            : e.Message;

    private T Deserialize(ReadOnlyMemory<byte> json) =>
        IsLenient ? RegisterJson.Read<T>(json) : JsonSerializer.Deserialize<T>(json.Span, Reading ?? options)!;

    // The log waits for each result, so only the 1st, 2nd, 4th, 8th and so on are compared. TypeChanges checks the type.
    private byte[] EncodeUnchecked(T value, Action<string>? onChange)
    {
        var bytes = Sorting?.Write(value) ?? JsonSerializer.SerializeToUtf8Bytes(value, options);
        var isSample = onChange is not null && long.IsPow2(Interlocked.Increment(ref encoded));
        if (isSample && ChangeOfResult(value, bytes) is { } change)
            onChange!(change);
        return bytes;
    }

    // The command is applied, so a failure can only become a warning.
    private string? ChangeOfResult(T value, byte[] bytes)
    {
        try
        {
            return Comparers.FindLost(value, Decode(bytes), Remedy.NameOf(typeof(T))) is { } path ? Remedy.OfComparer(path) : null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return e.Message;
        }
    }
}
