using System.Runtime.InteropServices;

namespace Paxos.Cli.Locks;

/// <summary>A job object that kills a command and its descendants if this process is killed. Only for Windows.</summary>
/// <remarks>
/// This process is in the job, so the command inherits the job before it can start a child. The handle stays open until this process ends.
/// <c>ProcessStartInfo.KillOnParentExit</c> cannot be turned off again, so it would also kill a daemon after an orderly release.
/// </remarks>
internal sealed class CommandJob
{
    // JobObjectExtendedLimitInformation
    private const int ExtendedLimits = 9;

    // The index of LimitFlags if JOBOBJECT_EXTENDED_LIMIT_INFORMATION is read as 32-bit words. Two 64-bit fields precede it.
    private const int FlagsIndex = 4;

    // JOB_OBJECT_LIMIT_BREAKAWAY_OK. Without it, a program that asks to leave its job could not start.
    private const uint AllowsBreakaway = 0x800;

    // JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE
    private const uint KillsOnClose = 0x2000;

    // The pseudo handle that GetCurrentProcess returns.
    private const nint ThisProcess = -1;

    private static readonly int LimitsBytes = Environment.Is64BitProcess ? 144 : 112;

    private readonly nint handle;

    private CommandJob(nint handle) => this.handle = handle;

    /// <summary>Puts this process and its later children into a job. Returns null if Windows refuses that.</summary>
    public static CommandJob? TryEnter()
    {
        var job = new CommandJob(CreateJobObjectW(0, 0));
        return job.SetFlags(AllowsBreakaway | KillsOnClose) && AssignProcessToJobObject(job.handle, ThisProcess) ? job : null;
    }

    /// <summary>Lets the remaining processes outlive this one. Call it before the lock is released.</summary>
    public void Dismiss() => SetFlags(AllowsBreakaway);

    /// <summary>Kills all processes of the job, including this one.</summary>
    public void Kill(int exitCode) => _ = TerminateJobObject(handle, exitCode);

    private bool SetFlags(uint flags)
    {
        var limits = new uint[LimitsBytes / sizeof(uint)];
        limits[FlagsIndex] = flags;
        return SetInformationJobObject(handle, ExtendedLimits, limits, LimitsBytes);
    }

    [DllImport("kernel32")]
    private static extern nint CreateJobObjectW(nint security, nint name);

    [DllImport("kernel32")]
    private static extern bool SetInformationJobObject(nint job, int kind, uint[] information, int bytes);

    [DllImport("kernel32")]
    private static extern bool AssignProcessToJobObject(nint job, nint process);

    [DllImport("kernel32")]
    private static extern bool TerminateJobObject(nint job, int exitCode);
}
