using Paxos.Actors.Limits;

namespace Paxos.Actors.State;

/// <summary>
/// Counts the results and notifications that the learners of all groups have produced, and that their receivers have not handled yet.
/// A small command can have a large result, so the size of the log says nothing about them. Any thread may use it.
/// </summary>
internal sealed class OutputBacklog(long maxBytes)
{
    private readonly SharedBuffer bytes = new(maxBytes);
    private readonly Lock gate = new();
    private List<Action> waiting = [];

    public long Bytes => bytes.Bytes;

    public SharedBuffer.Part NewPart() => bytes.NewPart();

    /// <param name="uncounted">The output that the caller has produced in its current step.</param>
    public bool HasRoom(long uncounted) => bytes.Bytes + uncounted < bytes.MaxBytes;

    /// <summary>Calls the action once, as soon as there is room. The action must not block.</summary>
    public void WhenRoom(Action resume)
    {
        lock (gate)
            waiting.Add(resume);
        OnReleased();
    }

    /// <summary>Call this after a part has released bytes.</summary>
    public void OnReleased()
    {
        List<Action> resumed;
        lock (gate)
        {
            if (waiting.Count == 0 || !HasRoom(0))
                return;
            (resumed, waiting) = (waiting, []);
        }
        foreach (var resume in resumed)
            resume();
    }
}
