using System.Diagnostics.CodeAnalysis;

namespace Paxos.Actors.Registers;

/// <summary>Decodes the values of registers for all typed calls. Its errors name the key.</summary>
/// <param name="codec">Null: the default codec of registers.</param>
internal sealed class RegisterDecoder<T>(IRegisterStore store, ICodec<T>? codec)
{
    private readonly ValueWarnings? warnings = (store as IHasContext)?.ValueWarnings;

    public ICodec<T> Codec { get; } = Codecs.ForRegister(codec);

    private UnreadableValues Unreadable => warnings?.Unreadable ?? UnreadableValues.OfStandardError;

    public Versioned<T> Decode(string key, ulong version, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return new Versioned<T>(Codec.Decode(bytes), version);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            var problem = SubjectOf(key).ProblemAt(version);
            if (ExceptionCopy.WithMessage(e, $"{problem} {e.Message}") is { } named)
                throw named;
            e.Data["Register"] = problem;
            throw;
        }
    }

    /// <summary>Decodes an event of a watch, and tells <see cref="UnreadableValues"/> the outcome.</summary>
    /// <param name="value">Null if the key is absent, or if the result is false.</param>
    public bool TryDecode(RegisterEvent @event, out Versioned<T>? value, [NotNullWhen(false)] out UnreadableValue? failure)
    {
        (value, failure) = (null, null);
        try
        {
            if (@event.Value is { } bytes)
                value = Decode(@event.Key, @event.Version, bytes);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            failure = new UnreadableValue(@event.Key, @event.Version, e);
            Unreadable.OnSkipped(SubjectOf(@event.Key), @event.Version, e, CanRead);
            return false;
        }
        Unreadable.OnReadable(SubjectOf(@event.Key), value?.Version ?? Math.Max(@event.Version, @event.Revision));
        return true;
    }

    private UnreadableValues.Subject SubjectOf(string key) => new(Machine: null, key, typeof(T), Codec.GetType());

    private bool CanRead(RegisterItem item)
    {
        try
        {
            Decode(item.Key, item.Version, item.Value);
            return true;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return false;
        }
    }
}
