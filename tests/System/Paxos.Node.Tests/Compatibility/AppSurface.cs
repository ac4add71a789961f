using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Paxos.Actors;
using Paxos.Coordination;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>Lists the instruments of leases and their tags, which only an app has.</summary>
internal static class AppSurface
{
    public static async Task<List<string>> ListAsync(string scratch)
    {
        var lines = new ConcurrentQueue<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == PaxosExtension.MeterName && instrument.Name.StartsWith("paxos.lease.", StringComparison.Ordinal))
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<int>((instrument, _, tags, _) => Measured(instrument, tags));
        listener.SetMeasurementEventCallback<long>((instrument, _, tags, _) => Measured(instrument, tags));
        listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) => Measured(instrument, tags));
        listener.Start();

        await using var app = await SampleApp.StartAsync(Path.Combine(scratch, "app"), "", []);
        await using var held = await app.Paxos.Lock("lost", new LockOptions { Timeout = TimeSpan.FromSeconds(10) }).AcquireAsync();
        app.Clock.Advance(TimeSpan.FromSeconds(20));
        await Eventually.HoldsAsync(
            () => Task.FromResult(lines.Any(line => line.Contains("paxos.lease.losses", StringComparison.Ordinal))),
            () => "The metric paxos.lease.losses does not count a lost lock.");
        return [.. lines];

        void Measured(Instrument instrument, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            foreach (var tag in tags)
                lines.Enqueue($"metric {tag.Key}");
            lines.Enqueue($"metric {instrument.Name}");
        }
    }
}
