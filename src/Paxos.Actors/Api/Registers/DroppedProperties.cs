using System.Collections.Concurrent;
using Akka.Event;
using Paxos.Remoting;

namespace Paxos.Actors.Registers;

/// <summary>Warns once for each type if an update has erased a stored property, which another release of the app may still use.</summary>
internal sealed class DroppedProperties(ILoggingAdapter logger)
{
    private const int MaxCharacters = 300;

    private readonly ConcurrentDictionary<Type, bool> reported = new();

    /// <param name="replaced">The stored value that the update has read, and has overwritten.</param>
    public void Check<T>(string key, ReadOnlyMemory<byte> replaced, JsonCodec<T> codec)
    {
        if (reported.ContainsKey(typeof(T)) || codec.UnknownProperty(replaced) is not { } path || !reported.TryAdd(typeof(T), true))
            return;
        logger.Warning(
            "UpdateAsync has dropped the property {0} from the register '{1}', because the type {2} lacks it. If another release of the "
            + "app uses it, give the type a [JsonExtensionData] property. This is logged once for each type.",
            UntrustedText.Printable(path, MaxCharacters), UntrustedText.Printable(key, MaxCharacters), typeof(T));
    }
}
