using Paxos.Protocol;

namespace Paxos.Actors.State;

internal sealed class LogGroups(IReadOnlyList<LogGroup> all)
{
    public static readonly LogGroups None = new([]);

    public IReadOnlyList<LogGroup> All => all;

    /// <summary>The groups without those that wait for their first members. Only these must follow a change of the members.</summary>
    public IEnumerable<LogGroup> Open => all.Where(group => group.State.WhyClosed is null);

    /// <summary>The group whose log has the changes of the members. The other groups follow it.</summary>
    public LogGroup Membership => all.First(group => group.Group == GroupId.Default);
}
