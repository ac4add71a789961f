using System.Globalization;
using Paxos.Protocol;
using Paxos.Protocol.Leases;
using Paxos.Protocol.Log;

namespace Paxos.Actors;

/// <summary>Checks that no lock of an old cluster outlasts the default grace period of the new one.</summary>
/// <remarks>In the lost history, an owner may have got or renewed its lock at the very end, and relies on a whole timeout.</remarks>
internal static class OldLocks
{
    /// <param name="snapshot">A snapshot of the group of the leases, or null.</param>
    /// <param name="entries">The entries after the snapshot.</param>
    /// <exception cref="ArgumentException">The operator must choose the grace period.</exception>
    public static void CheckDefaultGrace(Stream? snapshot, IEnumerable<StoredEntry> entries)
    {
        var longest = Replay(snapshot, entries).LongestClaim;
        if (longest is not var (name, timeoutMs) || timeoutMs <= RestoreOptions.DefaultGrace.TotalMilliseconds)
            return;
        var seconds = (timeoutMs + 999) / 1000;
        throw new ArgumentException(
            string.Create(
                CultureInfo.InvariantCulture,
                $"The lock '{name}' has a timeout of {seconds} s, so an old owner may outlast the grace period of "
                + $"{RestoreOptions.DefaultGrace.TotalSeconds} s. Pass --grace {seconds}s, or less if no old owner can run by then. ")
            + "In code, set RestoreOptions.Grace.");
    }

    private static LeaseMachine Replay(Stream? snapshot, IEnumerable<StoredEntry> entries)
    {
        var (leases, effects) = (new LeaseMachine(), new Effects());
        var replica = new Replica(leases, LogSettings.Default);
        try
        {
            if (snapshot is not null)
                replica.Restore(snapshot);
            foreach (var (slot, _, entry) in entries)
            {
                replica.Apply(slot, entry, effects);
                effects.Clear();
            }
            return leases;
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException or FormatException or ReplicaStoppedException)
        {
            throw new ArgumentException(
                $"The old locks cannot be read: {e.Message.TrimEnd('.')}. Pass their longest timeout as --grace. "
                + "In code, set RestoreOptions.Grace.",
                e);
        }
    }
}
