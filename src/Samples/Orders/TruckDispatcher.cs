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

/// <summary>Runs in the elected copy of the service, and sends a truck each second.</summary>
internal sealed class TruckDispatcher(PaxosExtension paxos, IRegister<Truck> last, IWarehouse warehouse) : ILeaderService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public async Task RunAsync(ulong token, CancellationToken ct)
    {
        while (true)
        {
            // After a FormatException, no truck leaves until somebody corrects the register, because the next number is unknown.
            var previous = await last.ReadAsync(ct);
            if (previous is { Value: null })
                throw new FormatException($"The register '{last.Key}' holds null at version {previous.Version}.");
            var next = new Truck((previous?.Value.Number ?? 0) + 1, paxos.Settings.Node.ToString());
            await warehouse.SendTruckAsync(next.Number, ct);
            // The truck has left, so this write is not canceled. The fencing token refuses it if a later dispatcher has written. The
            // version refuses it if a former dispatcher has written since the read, and the next round then continues from that number.
            var ifUnchanged = new RegisterOptions { Condition = new(previous?.Version ?? 0), FencingToken = token };
            await last.PutAsync(next, ifUnchanged, CancellationToken.None);
            await Task.Delay(Interval, ct);
        }
    }
}
