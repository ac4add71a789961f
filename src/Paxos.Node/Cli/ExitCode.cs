namespace Paxos.Node;

internal static class ExitCode
{
    public const int Done = 0;

    /// <summary>The operation certainly did not happen.</summary>
    public const int Refused = 1;

    /// <summary>The user's input is wrong. Nothing was tried.</summary>
    public const int Usage = 2;

    /// <summary>No node has served a read. So <see cref="Refused"/> from a read always is an answer, such as a missing key.</summary>
    public const int NotServed = 2;

    /// <summary>The operation may have happened.</summary>
    public const int Unknown = 3;

    /// <summary>A comparison of the transaction did not hold, so its other branch was applied.</summary>
    public const int ElseBranch = 4;

    /// <summary>With --detailed-exit-codes: the command was served, and its condition did not hold.</summary>
    public const int ConditionFalse = ElseBranch;

    /// <summary>The lock was not acquired in time, so the command was not started. The program <c>timeout</c> has the same code.</summary>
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
