namespace Paxos.Actors.Json;

/// <summary>Until it is disposed, a <c>JsonCodec</c> without options reads only with the defaults of System.Text.Json.</summary>
/// <remarks>
/// Invariant: a state machine reads its entries and snapshots alike in every release. This is a scope of the thread, because the app's own
/// codec or its Restore may call such a codec too.
/// </remarks>
internal readonly struct MachineReading : IDisposable
{
    private readonly bool wasActive = IsActive;

    public MachineReading() => IsActive = true;

    [field: ThreadStatic]
    public static bool IsActive { get; private set; }

    public void Dispose() => IsActive = wasActive;
}
