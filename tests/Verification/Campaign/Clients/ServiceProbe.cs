using Paxos.Actors.Exceptions;
using Paxos.Coordination;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Campaign;

/// <summary>Makes each kind of call in an app, and ends the run if one fails.</summary>
internal sealed class ServiceProbe(World world, Client app)
{
    private const string Key = "probe";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(6);

    public async Task RunAsync(TimeSpan duration)
    {
        var (paxos, end) = (app.Paxos, world.Now + duration);
        await Task.WhenAll(
            RepeatAsync("write", ct => paxos.Registers.WriteAsync(Key, new byte[1], ct: ct)),
            RepeatAsync("read", ct => paxos.Registers.ReadAsync(Key, ct: ct)),
            RepeatAsync("command", ct => paxos.StateMachine<int, long>(Ledger.Name).ApplyAsync(Ledger.Look, ct: ct)),
            RepeatAsync("read of a decision", ct => paxos.ReadDecisionAsync(Key, ct)),
            RepeatAsync("decision", ct => DecideAsync($"{Key}/{world.NextUs}", ct)),
            RepeatAsync("lock", async ct => await (await paxos.Lock(Key).AcquireAsync(ct)).DisposeAsync()));

        // Other clients list all decisions, and expect each value to begin with its name.
        Task DecideAsync(string name, CancellationToken ct) => paxos.DecideAsync(name, $"{name} of {app.Name}", ct);

        async Task RepeatAsync(string kind, Func<CancellationToken, Task> call)
        {
            for (; world.Now < end; await app.DelayAsync(0.3, 1))
            {
                using var limit = new CancellationTokenSource(Patience, app.Process.Clock);
                try
                {
                    await call(limit.Token);
                }
                catch (Exception e) when (e is PaxosException or ArgumentException or OperationCanceledException)
                {
                    world.Require(
                        false, LogInvariant.Progress, () => $"A majority is healthy, but a {kind} of {app.Name} has failed: {e.Message}");
                }
            }
        }
    }
}
