using Akka.Actor;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.TestKit.Runtime;

namespace Paxos.Verification.Campaign;

internal enum Outcome
{
    Answered,

    /// <summary>The call was not applied, and never will be.</summary>
    Refused,

    /// <summary>The call may have been applied, or may be applied later.</summary>
    Unknown,
}

/// <summary>The application in one process, which is a node or an app elsewhere. Its code pauses and dies with the process.</summary>
internal sealed class Client(World world, VirtualSystem system, IPaxos paxos)
{
    private const double CancelledShare = 0.06;

    public string Name => system.Name;

    public VirtualProcess Process => system.Process;

    public ExtendedActorSystem System => system.System;

    public SeededRandom Random { get; } = world.Random.Fork();

    public IPaxos Paxos => paxos;

    /// <summary>Null: the process is not a member.</summary>
    public PaxosExtension? Node => paxos as PaxosExtension;

    public required bool HasLedger { get; init; }

    public required bool HasLeases { get; init; }

    /// <summary>When the last pause of the process ended. During a pause it is in the far future.</summary>
    public TimeSpan PausedUntil { get; set; } = TimeSpan.MinValue;

    public Task DelayAsync(double minSeconds, double maxSeconds) =>
        Task.Delay(Random.Between(World.Seconds(minSeconds), World.Seconds(maxSeconds)), Process.Clock);

    /// <summary>Waits between two calls, but not beyond the end of the run.</summary>
    public async Task RestAsync(double maxSeconds) =>
        await Task.Delay(Random.Between(World.Seconds(0.01), World.Seconds(maxSeconds)), Process.Clock, world.Ending)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    public CancellationTokenSource CancelAfter(double minSeconds, double maxSeconds) =>
        new(Random.Between(World.Seconds(minSeconds), World.Seconds(maxSeconds)), Process.Clock);

    /// <summary>Makes a call, and sometimes cancels it. An exception that the API does not document ends the run.</summary>
    public async Task<(Outcome Outcome, T? Answer)> CallAsync<T>(Func<CancellationToken, Task<T>> call)
    {
        var (era, began) = (world.Era, world.Now);
        using var impatient = Random.Chance(CancelledShare) ? CancelAfter(0, 0.004) : null;
        try
        {
            var answer = await call(impatient?.Token ?? default);
            world.Count(Rare.LateAnswer, world.Now - began > World.Seconds(2));
            return era == world.Era ? (Outcome.Answered, answer) : (Outcome.Unknown, default);
        }
        catch (Exception e) when (e is NotAppliedException or SessionExpiredException)
        {
            world.Count(Rare.Refused);
            return (era == world.Era ? Outcome.Refused : Outcome.Unknown, default);
        }
        catch (Exception e) when (e is OutcomeUnknownException || (e is OperationCanceledException && impatient?.IsCancellationRequested == true))
        {
            world.Count(e is OutcomeUnknownException ? Rare.Unknown : Rare.Cancelled);
            return (Outcome.Unknown, default);
        }
    }
}
