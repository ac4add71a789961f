namespace Paxos.Actors.Registers;

/// <summary>Decodes the values of registers for all typed calls. Its errors and warnings name the key.</summary>
/// <param name="codec">Null: the default codec of registers.</param>
internal sealed class RegisterDecoder<T>(IRegisterStore store, ICodec<T>? codec)
{
    private readonly ValueWarnings? warnings = (store as IHasContext)?.ValueWarnings;

    public ICodec<T> Codec { get; } = codec ?? Codecs.ForRegister<T>();

    public Versioned<T> Decode(string key, ulong version, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var value = Codec is JsonCodec<T> json && warnings is not null
                ? json.Decode(
                    bytes,
                    onUnknown: warnings.HasReportedUnknown(typeof(T)) ? null : path => warnings.ReportUnknown(typeof(T), key, path),
                    onUnreadable: property => warnings.ReportUnreadable(typeof(T), key, property))
                : Codec.Decode(bytes);
            warnings?.CheckSetters(key, Codec);
            return new Versioned<T>(value, version);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            var problem = $"The register '{key}' is unreadable at version {version}.";
            if (ExceptionCopy.WithMessage(e, $"{problem} {e.Message}") is { } named)
                throw named;
            e.Data["Register"] = problem;
            throw;
        }
    }

    /// <returns>Null: the value is unreadable.</returns>
    public Change<T>? ChangeOf(RegisterEvent @event, ulong revision, bool isReset, Action<UnreadableValue>? onUnreadable)
    {
        try
        {
            var value = @event.Value is { } bytes ? Decode(@event.Key, @event.Version, bytes) : null;
            return new Change<T>(@event.Key, value, revision, isReset) { Position = @event.Position };
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            onUnreadable?.Invoke(new UnreadableValue(@event.Key, @event.Version, e));
            return null;
        }
    }
}
