using System.Collections.Immutable;
using System.Text.Json;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Users;

/// <summary>Adds, replaces or removes a user. The result is false if the user is not the expected one.</summary>
/// <param name="Before">The user before the change. Null: there must be none with this name.</param>
/// <param name="After">Null: the user is removed.</param>
internal sealed record UserChange(string Name, User? Before, User? After);

/// <summary>The users of the cluster, as a replicated state machine.</summary>
/// <param name="publish">Receives all users after each change. The changes do not depend on it.</param>
internal sealed class UserMachine(Action<ImmutableSortedDictionary<string, User>> publish) : StateMachine<UserChange, bool>
{
    public static readonly ImmutableSortedDictionary<string, User> Nobody =
        ImmutableSortedDictionary.Create<string, User>(StringComparer.Ordinal);

    private ImmutableSortedDictionary<string, User> users = Nobody;

    internal override bool IsBuiltIn => true;

    public override string? Refuse(UserChange change) => change.After?.Problem;

    public override bool Apply(UserChange change, in Context context)
    {
        var known = users.GetValueOrDefault(change.Name);
        // A client repeats a change whose outcome it does not know.
        if (known == change.After)
            return true;
        if (known != change.Before)
            return false;
        users = change.After is null ? users.Remove(change.Name) : users.SetItem(change.Name, change.After);
        publish(users);
        return true;
    }

    public override Action<Stream> Freeze()
    {
        var frozen = users;
        return snapshot => JsonSerializer.Serialize(snapshot, frozen.Values, UserFormat.Options);
    }

    public override void Restore(Stream snapshot)
    {
        var stored = JsonSerializer.Deserialize<User[]>(snapshot, UserFormat.Options)!;
        users = Nobody.AddRange(stored.Select(user => KeyValuePair.Create(user.Name, user)));
        publish(users);
    }
}
