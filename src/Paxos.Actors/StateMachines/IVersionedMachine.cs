namespace Paxos.Actors.StateMachines;

/// <summary>
/// A <see cref="StateMachine{TCommand,TResult}"/> that implements this interface can change its commands, results, behavior and snapshots
/// in a rolling deployment. Its log begins at version 0. A version comes into force at one entry, when all members are up, and those that
/// host the machine support it. Until then, the app can roll back.
/// </summary>
/// <remarks>
/// Keep the behavior of all earlier versions, because a node replays old entries with the version that was in force for them. A node stops
/// serving the machine at an entry or a snapshot above its <see cref="NewestVersion"/>.
/// </remarks>
public interface IVersionedMachine<in TCommand>
{
    /// <summary>The highest version that this node offers, 0 or more. The node reads it once, at its start.</summary>
    int NewestVersion { get; }

    /// <summary>
    /// Returns the lowest version that understands the command. Until that version is in force, a call with the command fails with
    /// <see cref="Exceptions.NotAppliedException"/>. Like <c>Refuse</c>, it may look only at the command itself. A command that sets an
    /// added property or enum member without a version fails in the same way, until all members have that addition.
    /// </summary>
    int VersionOf(TCommand command);

    /// <summary>
    /// Remember the version, and migrate the state. It is called for each version from 1 on: at the entry that brings the version into
    /// force, or before <c>Restore</c> reads a snapshot of that version or a later one. An exception stops the machine on this node.
    /// </summary>
    void UseVersion(int version);
}
