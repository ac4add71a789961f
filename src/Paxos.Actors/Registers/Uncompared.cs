namespace Paxos.Actors.Registers;

/// <summary>A field that the equality of its record ignores. So a test can compare an event with one that it has written down.</summary>
internal readonly record struct Uncompared<T>(T Value)
{
    public bool Equals(Uncompared<T> other) => true;

    public override int GetHashCode() => 0;
}
