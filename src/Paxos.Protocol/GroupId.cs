namespace Paxos.Protocol;

/// <summary>
/// The name of a group, with the rules of <see cref="NodeId"/>. All groups run on the same nodes. Each group has its own log, leader and
/// configuration.
/// </summary>
internal readonly record struct GroupId
{
    public static readonly GroupId Default = new("default");

    private readonly string? id;

    /// <exception cref="FormatException">The text is empty, too long, or contains an invalid character.</exception>
    public GroupId(string id)
    {
        if (!NodeId.IsValid(id))
            throw new FormatException($"'{id}' is not a group id: 1 to {NodeId.MaxLength} characters of a-z A-Z 0-9 - _ .");
        this.id = id;
    }

    public override string ToString() => id ?? "";
}
