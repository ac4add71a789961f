using System.Text.Json;

namespace Paxos.Actors.Json;

/// <summary>The base of all options of our own. An app's switches change the defaults of System.Text.Json, but not these.</summary>
internal static class PlainJson
{
    /// <summary>The options of a <c>JsonCodec</c> for which the app has given none.</summary>
    public static JsonSerializerOptions Options => LazyInitializer.EnsureInitialized(ref field, () =>
    {
        var options = NewOptions();
        options.MakeReadOnly(populateMissingResolver: true);
        return options;
    });

    /// <summary>Returns options without a resolver, which also suit a generated context.</summary>
    public static JsonSerializerOptions NewOptions() =>
        new() { RespectNullableAnnotations = false, RespectRequiredConstructorParameters = false };
}
