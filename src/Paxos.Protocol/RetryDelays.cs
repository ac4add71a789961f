namespace Paxos.Protocol;

/// <summary>
/// The delays after which a role repeats a message: <paramref name="Base"/> first, then doubled with each attempt up to
/// <paramref name="Max"/>. The host draws them at random, so two competing proposers do not block each other for ever.
/// </summary>
internal sealed record RetryDelays(TimeSpan Base, TimeSpan Max)
{
    public static readonly RetryDelays Default = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(1));

    internal TimeSpan After(TimeSpan delay) => delay * 2 < Max ? delay * 2 : Max;
}
