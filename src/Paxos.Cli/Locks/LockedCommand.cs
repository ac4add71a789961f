using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Paxos.Cli.Locks;

/// <summary>A command that runs while this process holds a lock. It ends before another process can get the lock.</summary>
internal sealed class LockedCommand : IDisposable
{
    // ENOENT
    private const int NoSuchFile = 2;

    // ENOEXEC
    private const int UnknownFormat = 8;

    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(100);

    private readonly CommandGuard? guard;
    private readonly CommandJob? job;
    private readonly Process process;
    private readonly bool readsProc;
    private readonly ListedTree? listed;

    // The processes that have got SIGTERM. Some programs end at once if they get it twice.
    private readonly HashSet<int> terminated = [];

    private LockedCommand(CommandGuard? guard, CommandJob? job, Process process, bool readsProc)
    {
        (this.guard, this.job, this.process, this.readsProc) = (guard, job, process, readsProc);
        listed = readsProc || OperatingSystem.IsWindows() ? null : new ListedTree(process);
    }

    /// <summary>Prepares this process for a command, and returns its guard, or null. It can run during the wait for the lock.</summary>
    /// <param name="readsProc">True on Linux. Another Unix finds the command's processes with ps.</param>
    public static CommandGuard? Prepare(bool readsProc)
    {
        if (readsProc)
            ProcessTree.KeepOrphans();
        if (OperatingSystem.IsWindows())
            return null;
        UnixSignals.RestoreBrokenPipeForChildren();
        return CommandGuard.TryStart(readsProc);
    }

    /// <param name="guard">From <see cref="Prepare"/>.</param>
    /// <param name="program">The path of the program.</param>
    /// <exception cref="CommandNotStartedException">The program cannot be executed.</exception>
    /// <exception cref="OperationCanceledException">The caller was interrupted before the command started.</exception>
    public static LockedCommand Start(
        CommandGuard? guard, string program, IEnumerable<string> arguments, string name, ulong token, bool readsProc, CancellationToken ct)
    {
        var start = new ProcessStartInfo(program, arguments);
        start.Environment["PAXOS_LOCK_NAME"] = name;
        start.Environment["PAXOS_LOCK_TOKEN"] = token.ToString(CultureInfo.InvariantCulture);
        guard?.Mark(start);
        // The terminal does not repeat a Ctrl-C for a command that starts later.
        ct.ThrowIfCancellationRequested();
        try
        {
            var job = OperatingSystem.IsWindows() ? CommandJob.TryEnter() : null;
            var process = StartProgram(start);
            guard?.Watch(process.Id);
            return new LockedCommand(guard, job, process, readsProc);
        }
        catch (Win32Exception e)
        {
            var code = e.NativeErrorCode == NoSuchFile ? ExitCode.CommandNotFound : ExitCode.CannotExecute;
            throw new CommandNotStartedException(code, e.Message);
        }
    }

    /// <summary>Waits until the command has ended. If the lock is lost, ends the command.</summary>
    /// <param name="holds">Returns true while the lock is certainly held.</param>
    /// <param name="margin">The time from the loss of the lock until another process can get it.</param>
    /// <param name="signals">Signals that this process has received. They are passed on to the command.</param>
    /// <param name="awaitsChildren">True: also waits for the processes that the command leaves behind.</param>
    /// <returns>The exit code of the command, or of a signal that has cut its background work short. Null: the lock was lost.</returns>
    public async Task<int?> RunAsync(Func<bool> holds, TimeSpan margin, ConcurrentQueue<PosixSignal> signals, bool awaitsChildren)
    {
        var pause = margin / 20 < LongestPause ? margin / 20 : LongestPause;
        var exited = process.WaitForExitAsync();
        // If the first check fails, this process has slept since the start, and the command gets no time to end by itself.
        var heldAt = 0L;
        // The first process may end before the others. If the command is to end, the lock is held until all of them have ended.
        var (isEnding, isTerminated) = (false, false);
        var (wasRunning, isCutShort, hasPaused) = (true, false, false);
        PosixSignal? first = null;
        // Not null while a SIGTERM waits to be passed on. The result says whether the whole process group has got it.
        Task<bool>? termination = null;
        while (!process.HasExited is var runs && (runs || ((isEnding || awaitsChildren) && IsAnyLeft())))
        {
            while (signals.TryDequeue(out var signal))
            {
                first ??= signal;
                (isEnding, isCutShort) = (true, isCutShort || !wasRunning || RunsOnlyInBackground());
                if (signal == PosixSignal.SIGTERM)
                    termination ??= guard?.HasGotTerminationAsync() ?? Task.FromResult(false);
                else
                    Pass(signal);
            }
            if (termination is { IsCompleted: true })
            {
                var wasForGroup = await termination;
                termination = null;
                terminated.Clear();
                Signal(PosixSignal.SIGTERM, id => terminated.Add(id) && !(wasForGroup && UnixSignals.IsInOwnGroup(id)));
            }
            wasRunning &= !process.HasExited;
            // A short command ends before the first pause does, and then needs no listing.
            if (hasPaused)
                WatchProcesses();
            var now = Stopwatch.GetTimestamp();
            var isHeld = holds();
            if (isHeld)
                heldAt = now;
            if (!isTerminated && (!isHeld || (isEnding && process.HasExited && termination is null)))
            {
                (isEnding, isTerminated) = (true, true);
                isCutShort |= isHeld && process.ExitCode == 0 && RunsOnlyInBackground();
                // After a loss, only Linux can find the orphans that SIGTERM would leave.
                if (isHeld || readsProc)
                    Signal(PosixSignal.SIGTERM, terminated.Add);
                else
                    Signal(UnixSignals.Kill);
            }
            // This process may have slept since it last held the lock. Then there is no time left for the command to end by itself.
            if (!isHeld && Stopwatch.GetElapsedTime(heldAt, now) > margin / 2)
                Signal(UnixSignals.Kill);
            var paused = Task.Delay(pause);
            await Task.WhenAny(paused, runs ? exited : paused, termination ?? paused);
            hasPaused = true;
        }
        guard?.Watch();
        // A signal to the whole process group may have ended the background processes before it could be passed on.
        if (!wasRunning && signals.TryDequeue(out var late))
            (first, isCutShort) = (first ?? late, true);
        if (!holds())
            return null;
        // Only while the lock is held. After a loss, the guard or the job must kill orphaned processes, which Process.Kill does not find.
        guard?.Dismiss();
        job?.Dismiss();
        return isCutShort && first is { } cause ? UnixSignals.ExitCodeOf(cause) : process.ExitCode;
    }

    /// <summary>Kills the command's orphans, and on Windows this process. Call it before the lock is released.</summary>
    /// <returns>False: an orphan may still run, so the lock must be left to expire.</returns>
    public async Task<bool> EndAfterLossAsync()
    {
        job?.Kill(ExitCode.LockLost);
        // On Linux, this process has adopted the orphans, and has waited for them.
        return readsProc || (guard is not null && await guard.KillRestAsync());
    }

    public void Dispose()
    {
        guard?.Dispose();
        process.Dispose();
    }

    // A shell runs a script without a #! line itself, and so does flock.
    private static Process StartProgram(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e) when (e.NativeErrorCode == UnknownFormat && !OperatingSystem.IsWindows())
        {
            start.ArgumentList.Insert(0, start.FileName);
            start.FileName = "/bin/sh";
            return Process.Start(start)!;
        }
    }

    private void WatchProcesses()
    {
        if (readsProc)
            ProcessTree.ReapOrphans(process.Id, guard?.Id);
        guard?.Watch(Roots());
    }

    // The guard needs the ids of orphans, because a process that sets its title overwrites the mark in its environment.
    private IEnumerable<int> Roots() =>
        (readsProc ? ProcessTree.Children(guard?.Id) : listed?.Known ?? []).Union(process.HasExited ? [] : [process.Id]);

    private bool IsAnyLeft() => readsProc ? ProcessTree.HasAny(guard?.Id) : listed?.HasAny() ?? false;

    private bool RunsOnlyInBackground() =>
        readsProc && ProcessTree.Find(guard?.Id) is { Count: > 0 } running && !running.Contains(process.Id);

    private void Pass(PosixSignal signal)
    {
        // The terminal sends Ctrl-C to the command too. Some programs end at once if they get it twice.
        if (readsProc ? ProcessTree.HasTerminal : listed?.HasTerminal() ?? true)
            return;
        Signal(signal);
    }

    private void Signal(PosixSignal signal) => Signal(signal, _ => true);

    private void Signal(PosixSignal signal, Func<int, bool> isTarget)
    {
        if (readsProc)
            UnixSignals.Send(ProcessTree.Find(guard?.Id).Where(isTarget), signal);
        else if (listed is not null)
            listed.Signal(signal, isTarget);
        else
            process.Kill(entireProcessTree: true);
    }
}
