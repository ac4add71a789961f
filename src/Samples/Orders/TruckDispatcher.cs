namespace Paxos.Samples.Orders;

/// <summary>The last truck that has left, and the copy of the service that sent it.</summary>
internal sealed record Truck(long Number, string SentBy)
{
    public const string Key = "truck";
}

internal interface IWarehouse
{
    /// <summary>Must ignore a number that it has seen, because the next dispatcher repeats the call after a crash.</summary>
    Task SendTruckAsync(long number, CancellationToken ct);
}

internal sealed class LoggingWarehouse(ILogger<LoggingWarehouse> log) : IWarehouse
{
    public Task SendTruckAsync(long number, CancellationToken ct)
    {
        log.LogDebug("Truck {Number} leaves.", number);
        return Task.CompletedTask;
    }
}

/// <summary>Runs in every copy of the service. The elected one sends a truck each second.</summary>
internal sealed class TruckDispatcher(PaxosExtension paxos, IRegister<Truck> last, IWarehouse warehouse, ILogger<TruckDispatcher> log)
    : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await LeadAsync(paxos.Settings.Node.ToString(), stoppingToken);
            }
            // After a FormatException, no truck leaves until somebody corrects the register, because the next number is unknown.
            catch (Exception e) when (
                !stoppingToken.IsCancellationRequested && e is PaxosException or OperationCanceledException or FormatException)
            {
                log.LogWarning("The dispatcher campaigns again: {Reason}", e.Message);
                await Task.Delay(Interval, stoppingToken);
            }
        }
    }

    private async Task LeadAsync(string self, CancellationToken stopping)
    {
        // Disposing resigns, so after an orderly stop the next copy leads at once.
        await using var leadership = await paxos.Election("dispatcher").CampaignAsync(self, stopping);
        using var leading = CancellationTokenSource.CreateLinkedTokenSource(stopping, leadership.Lost);
        log.LogInformation("Copy {Node} sends the trucks.", self);
        while (true)
        {
            var previous = await last.ReadAsync(leading.Token);
            if (previous is { Value: null })
                throw new FormatException($"The register '{last.Key}' holds null at version {previous.Version}.");
            var next = new Truck((previous?.Value.Number ?? 0) + 1, self);
            await warehouse.SendTruckAsync(next.Number, leading.Token);
            // The truck has left, so this write is not canceled. The fencing token refuses it if a later dispatcher has written. The
            // version refuses it if a former dispatcher has written since the read, and the next round then continues from that number.
            var ifUnchanged = new RegisterOptions { Condition = new(previous?.Version ?? 0), FencingToken = leadership.Token };
            await last.PutAsync(next, ifUnchanged, CancellationToken.None);
            await Task.Delay(Interval, leading.Token);
        }
    }
}
