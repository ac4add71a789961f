using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Paxos.Actors.Platforms;
using Paxos.Coordination;

namespace Paxos.Hosting;

/// <param name="Service">Implements <see cref="ILeaderService"/>.</param>
/// <param name="Value">Null: the name of the process.</param>
internal sealed record LeaderJob(string Election, Type Service, LockOptions Options, string? Value);

/// <summary>Campaigns in one election until the host stops, and runs the service in each term that it wins.</summary>
/// <remarks>
/// Invariant: it resigns and campaigns again only after the method and the callbacks of its token have returned, and the scope is disposed.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and a term may outlast the host's disposal.")]
[SuppressMessage("Design", "CA1031", Justification = "No failure of the app's code may end the campaign.")]
internal sealed partial class LeaderCandidate(LeaderJob job, IServiceProvider services)
{
    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan HealthyTerm = TimeSpan.FromMinutes(1);

    private readonly ILogger log = services.GetRequiredService<ILogger<ILeaderService>>();
    private readonly string name = job.Service.Name;
    private readonly CancellationTokenSource stopping = new();
    private Task campaign = Task.CompletedTask;
    private TimeSpan pause = MinPause;
    private volatile bool isOverdue;

    private Platform Platform => field ??= Platform.Of(services.GetRequiredService<ActorSystem>());

    /// <summary>Throws if the app cannot have elections, so that its start fails.</summary>
    public void Start()
    {
        if (stopping.IsCancellationRequested)
            return;
        var election = services.GetRequiredService<ICoordination>().Election(job.Election, job.Options);
        campaign = Platform.Time.Detached(() => Task.Run(() => CampaignAsync(election)));
    }

    // The callbacks are the app's, and may block.
    public void Cancel() => _ = stopping.CancelAsync();

    /// <param name="timeout">Canceled when the host stops waiting.</param>
    public async Task StopAsync(CancellationToken timeout)
    {
        Cancel();
        await campaign.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (campaign.IsCompleted)
            return;
        isOverdue = true;
        LogOverdue(name, job.Election);
    }

    private async Task CampaignAsync(IElection election)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await LeadAsync(await election.CampaignAsync(job.Value ?? Platform.ProcessName, stopping.Token).ConfigureAwait(false))
                    .ConfigureAwait(false);
            }
            // A campaign waits through an outage, but fails without a permission, beyond the quota, or on a failed node.
            catch (Exception e)
            {
                if (!stopping.IsCancellationRequested)
                    LogCampaignFailed(name, job.Election, pause.TotalSeconds, e.Message);
                await PauseAsync().ConfigureAwait(false);
            }
        }
    }

    private async Task LeadAsync(ILeadership leadership)
    {
        try
        {
            var began = Platform.Time.GetTimestamp();
            var failures = await RunTermAsync(leadership).ConfigureAwait(false);
            if (Platform.Time.GetElapsedTime(began) >= HealthyTerm)
                pause = MinPause;
            if (failures.Count == 0)
                return;
            LogFailed(failures is [var only] ? only : new AggregateException(failures), name, job.Election, pause.TotalSeconds);
            // The leadership is kept meanwhile, so that a job that fails everywhere does not run more often with more processes.
            await PauseAsync().ConfigureAwait(false);
        }
        finally
        {
            if (!isOverdue)
                await leadership.ResignAsync().ConfigureAwait(false);
        }
    }

    private async Task PauseAsync()
    {
        await Task.Delay(pause, Platform.Time, stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        pause = pause * 2 < MaxPause ? pause * 2 : MaxPause;
    }

    /// <summary>Returns the exceptions of the app's code, when none of that code runs any more.</summary>
    private async Task<List<Exception>> RunTermAsync(ILeadership leadership)
    {
        List<Exception> failures = [];
        var callbacks = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        // The app's token is not linked, because the exceptions of its callbacks would go to the code that cancels.
        using var term = new CancellationTokenSource();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token, leadership.Lost);
        ending.Token.Register(EndTerm);
        var scope = services.CreateAsyncScope();
        // A real method gets its own thread, because blocked threads of the pool would delay the renewals.
        var options = Platform.Time == Platform.Real.Time ? TaskCreationOptions.LongRunning : TaskCreationOptions.None;
        await TryAsync(() => Task.Factory.StartNew(RunAsync, term.Token, options, TaskScheduler.Default).Unwrap()).ConfigureAwait(false);
        await ending.CancelAsync().ConfigureAwait(false);
        await TryAsync(() => callbacks.Task).ConfigureAwait(false);
        await TryAsync(() => scope.DisposeAsync().AsTask()).ConfigureAwait(false);
        return failures;

        async Task RunAsync()
        {
            LogLeading(name, job.Election, leadership.Token);
            var service = (ILeaderService)scope.ServiceProvider.GetRequiredService(job.Service);
            await service.RunAsync(leadership.Token, term.Token).ConfigureAwait(false);
            if (!term.IsCancellationRequested)
                LogReturned(name, job.Election);
            await callbacks.Task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        void EndTerm()
        {
            try
            {
                if (leadership.Lost.IsCancellationRequested)
                    LogLost(name, job.Election);
                term.Cancel();
                callbacks.SetResult();
            }
            catch (AggregateException e)
            {
                callbacks.SetException(e);
            }
        }

        async Task TryAsync(Func<Task> step)
        {
            try
            {
                await step().ConfigureAwait(false);
            }
            catch (Exception e)
            {
                if (e is not OperationCanceledException || !term.IsCancellationRequested)
                    failures.Add(e);
            }
        }
    }

    [LoggerMessage(LogLevel.Information, "{Service} leads '{Election}' with the token {Token}.")]
    private partial void LogLeading(string service, string election, ulong token);

    [LoggerMessage(LogLevel.Warning, "{Service} has lost '{Election}', and is canceled. It campaigns again when it has returned.")]
    private partial void LogLost(string service, string election);

    [LoggerMessage(LogLevel.Warning, "{Service} has returned by itself. It still leads '{Election}', and runs again in the next term.")]
    private partial void LogReturned(string service, string election);

    [LoggerMessage(LogLevel.Error, "{Service} has failed. It resigns from '{Election}' after a pause of {Seconds} s.")]
    private partial void LogFailed(Exception failure, string service, string election, double seconds);

    [LoggerMessage(LogLevel.Warning, "{Service} cannot campaign for '{Election}', and retries in {Seconds} s. {Reason}")]
    private partial void LogCampaignFailed(string service, string election, double seconds, string reason);

    [LoggerMessage(LogLevel.Warning, "{Service} has not ended within the host's ShutdownTimeout. Its leadership of '{Election}' expires.")]
    private partial void LogOverdue(string service, string election);
}
