using System.Collections;
using System.Runtime.ExceptionServices;
using System.Text.Json;

namespace Paxos.Actors.Registers;

/// <summary>Gives an exception another message. Programs filter on its type and its properties, so all of those must stay.</summary>
internal static class ExceptionCopy
{
    /// <returns>Null if a copy could lose something.</returns>
    public static Exception? WithMessage(Exception original, string message)
    {
        // ArgumentException appends the parameter and its value to every message.
        if (original is ArgumentException && Create(original, "")?.Message is { } end && message.EndsWith(end, StringComparison.Ordinal))
            message = message[..^end.Length];
        if (Create(original, message) is not { } copy)
            return null;
        (copy.HResult, copy.HelpLink, copy.Source) = (original.HResult, original.HelpLink, original.Source);
        foreach (DictionaryEntry entry in original.Data)
            copy.Data[entry.Key] = entry.Value;
        return original.StackTrace is { } trace ? ExceptionDispatchInfo.SetRemoteStackTrace(copy, trace) : copy;
    }

    private static Exception? Create(Exception original, string message)
    {
        var (type, inner) = (original.GetType(), original.InnerException);
        return original switch
        {
            JsonException e when type == typeof(JsonException) =>
                new JsonException(message, e.Path, e.LineNumber, e.BytePositionInLine, inner),
            ArgumentException e when type == typeof(ArgumentException) => new ArgumentException(message, e.ParamName, inner),
            ArgumentNullException e when type == typeof(ArgumentNullException) && inner is null =>
                new ArgumentNullException(e.ParamName, message),
            ArgumentOutOfRangeException e when type == typeof(ArgumentOutOfRangeException) && inner is null =>
                new ArgumentOutOfRangeException(e.ParamName, e.ActualValue, message),
            _ when IsPlain(type) && type.GetConstructor([typeof(string), typeof(Exception)]) is { } constructor
                && constructor.GetParameters()[0].Name == "message" => (Exception)constructor.Invoke([message, inner]),
            _ => null,
        };
    }

    // A type of the app may have state that no property shows.
    private static bool IsPlain(Type type) =>
        type.Assembly == typeof(Exception).Assembly && type.GetProperties().All(property => property.DeclaringType == typeof(Exception));
}
