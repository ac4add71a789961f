using System.Reflection;
using System.Text.Json;

namespace Paxos.Actors.Registers;

/// <summary>Decodes the values of registers for all typed calls. Its errors and warnings name the key.</summary>
/// <param name="codec">Null: the default codec of registers.</param>
internal sealed class RegisterDecoder<T>(IRegisterStore store, ICodec<T>? codec)
{
    private readonly ValueWarnings? warnings = (store as IHasContext)?.ValueWarnings;

    public ICodec<T> Codec { get; } = codec ?? Codecs.ForRegister<T>();

    /// <param name="isUpdate">True if the caller is going to write the value back.</param>
    public Versioned<T> Decode(string key, ulong version, ReadOnlyMemory<byte> bytes, bool isUpdate = false)
    {
        try
        {
            var value = Codec is JsonCodec<T> json && warnings?.HasReportedUnknown(typeof(T)) == false
                ? json.Decode(bytes, onUnknown: path => warnings.ReportUnknown(typeof(T), key, path, isUpdate))
                : Codec.Decode(bytes);
            return new Versioned<T>(value, version);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            var problem = $"The register '{key}' is unreadable at version {version}.";
            if (WithMessage(e, $"{problem} {e.Message}") is { } named)
                throw named;
            e.Data["Register"] = problem;
            throw;
        }
    }

    /// <param name="withUnreadable">False: an unreadable value throws.</param>
    public Change<T> ChangeOf(RegisterEvent @event, ulong revision, bool isReset, bool withUnreadable)
    {
        try
        {
            var value = @event.Value is { } bytes ? Decode(@event.Key, @event.Version, bytes) : null;
            return new Change<T>(@event.Key, value, revision, isReset);
        }
        catch (Exception e) when (withUnreadable && e is not OutOfMemoryException)
        {
            return new Change<T>(@event.Key, Value: null, revision, isReset) { Unreadable = e };
        }
    }

    // Programs catch what their codecs and constructors throw, so the type must stay. Returns null if a copy would lose the app's own data.
    private static Exception? WithMessage(Exception cause, string message)
    {
        var type = cause.GetType();
        if (cause is JsonException json && type == typeof(JsonException))
            return new JsonException(message, json.Path, json.LineNumber, json.BytePositionInLine, cause);
        var hasOwnData = type.GetProperties().Any(property => !IsOfDotNet(property));
        var constructor = hasOwnData ? null : type.GetConstructor([typeof(string), typeof(Exception)]);
        return constructor?.GetParameters()[0].Name == "message" ? (Exception)constructor.Invoke([message, cause]) : null;
    }

    private static bool IsOfDotNet(PropertyInfo property) => property.DeclaringType?.Assembly == typeof(Exception).Assembly;
}
