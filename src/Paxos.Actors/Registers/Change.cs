namespace Paxos.Actors.Registers;

/// <param name="Value">The new value. Null: the register is absent.</param>
/// <param name="IsReset">True if earlier changes may be missing. <paramref name="Value"/> is then the current value.</param>
public sealed record Change<T>(string Key, Versioned<T>? Value, ulong Revision, bool IsReset)
{
    private readonly Uncompared<WatchPosition?> position;

    /// <summary>A watch that begins after it gets exactly the later events, or a reset. Equality ignores it.</summary>
    public WatchPosition Position { get => position.Value ?? WatchPosition.EndOf(Revision); init => position = new(value); }
}
