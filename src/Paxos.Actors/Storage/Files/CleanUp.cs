using Microsoft.Data.Sqlite;

namespace Paxos.Actors.Storage;

/// <summary>Runs steps that only free space after a failure. An error in such a step must not hide the cause of that failure.</summary>
internal static class CleanUp
{
    /// <summary>Returns false if the disk has refused the step.</summary>
    public static bool Try(Action step)
    {
        try
        {
            step();
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SqliteException)
        {
            return false;
        }
    }
}
