using System.Runtime.CompilerServices;

namespace Paxos.Actors.Registers;

internal sealed class Register<T>(IRegisterStore store, string key, ICodec<T>? codec) : IRegister<T>
{
    private readonly RegisterDecoder<T> decoder = new(store, codec);

    public string Key => key;

    public IRegisterStore Store => store;

    public ICodec<T> Codec => decoder.Codec;

    public bool HasOwnCodec => codec is not null;

    public async Task<Versioned<T>?> ReadAsync(CancellationToken ct = default) =>
        await store.ReadAsync(key, ct: ct).ConfigureAwait(false) is { } item ? decoder.Decode(key, item.Version, item.Value) : null;

    public async Task<Versioned<T>> WriteAsync(T value, CancellationToken ct = default) =>
        new(value, (await store.WriteAsync(key, Encode(value), ct: ct).ConfigureAwait(false)).Version);

    public async Task<Versioned<T>?> TryReplaceAsync(ulong version, T value, CancellationToken ct = default)
    {
        var written = await store.PutAsync(key, Encode(value), default(RegisterOptions).Replacing(version), ct).ConfigureAwait(false);
        return written.Happened ? new Versioned<T>(value, written.Version) : null;
    }

    public async Task<bool> DeleteAsync(ulong? version = null, CancellationToken ct = default) =>
        (await store.DeleteAsync(key, new Condition(version), ct: ct).ConfigureAwait(false)).Happened;

    public async Task<Versioned<T>?> PutAsync(T value, RegisterOptions options, CancellationToken ct = default)
    {
        var old = options is { IsUpdate: true, Condition.Version: > 0 } && decoder.Codec is JsonCodec<T>
            ? await store.ReadAsync(key, ct: ct).ConfigureAwait(false)
            : null;
        var bytes = EncodeUpdate(old?.Version == options.Condition.Version ? old : null, value).Bytes;
        var written = await store.PutAsync(key, bytes, options with { IsUpdate = false }, ct).ConfigureAwait(false);
        return written.Happened ? new Versioned<T>(value, written.Version) : null;
    }

    public async Task<bool> RemoveAsync(RegisterOptions options, CancellationToken ct = default) =>
        (await store.RemoveAsync(key, options, ct).ConfigureAwait(false)).Happened;

    public async IAsyncEnumerable<Change<T>> WatchAsync(
        WatchPosition? after = null, WatchOptions options = default, [EnumeratorCancellation] CancellationToken ct = default)
    {
        // A skipped reset is owed. The caller's position lies before it, so a watch that resumes there owes it too.
        var isReset = false;
        await foreach (var @event in store.WatchAsync(key, isPrefix: false, after, options, ct).ConfigureAwait(false))
        {
            if (@event.Kind == RegisterEventKind.Progress)
                continue;
            isReset |= @event.Kind == RegisterEventKind.Reset;
            if (decoder.TryDecode(@event, out var value, out var failure))
            {
                yield return new Change<T>(key, value, @event.Revision, isReset) { Position = @event.Position };
                isReset = false;
            }
            else
            {
                options.OnUnreadable?.Invoke(failure);
            }
        }
    }

    public T DecodeForUpdate(RegisterItem item) => decoder.Decode(key, item.Version, item.Value).Value;

    /// <summary>Returns the bytes of a value that an update has computed from the old one, with the stored JSON that it has kept.</summary>
    public EncodedValue EncodeUpdate(RegisterItem? old, T value) =>
        decoder.Codec is JsonCodec<T> json ? JsonUpdate.Apply(json, old, Encode(value)) : new(Encode(value), Change: null);

    private ReadOnlyMemory<byte> Encode(T value) => decoder.Codec.Encode(value);
}
