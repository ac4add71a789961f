namespace Paxos.Cli.Primitives;

internal static class ExitCode
{
    public const int Done = 0;

    /// <summary>The operation certainly did not happen.</summary>
    public const int Refused = 1;

    /// <summary>The user's input is wrong. Nothing was tried.</summary>
    public const int Usage = 2;

    /// <summary>No node has served a read or a lock. So <see cref="Refused"/> from a read is an answer, such as a missing key.</summary>
    public const int NotServed = 2;

    /// <summary>The operation may have happened.</summary>
    public const int Unknown = 3;

    /// <summary>A condition of a write did not hold, or another value was decided. No failure has this code.</summary>
    public const int ConditionFalse = 4;

    /// <summary>Another process held the lock, so the command was not started. The program <c>timeout</c> has the same code.</summary>
    public const int NotAcquired = 124;

    /// <summary>Nothing was decided in time.</summary>
    public const int NotDecided = NotAcquired;

    /// <summary>The lock was lost while the command ran.</summary>
    public const int LockLost = 125;

    /// <summary>The command cannot be executed. Shells have the same code.</summary>
    public const int CannotExecute = 126;

    /// <summary>The command was not found. Shells have the same code.</summary>
    public const int CommandNotFound = 127;

    /// <summary>Nobody reads the output any more. A shell reports the same code for a program that SIGPIPE has ended.</summary>
    public const int BrokenPipe = 141;
}
