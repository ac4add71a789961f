using System.Diagnostics.Metrics;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Reports;

/// <summary>The metrics of the ports of a node, in the meter "Paxos".</summary>
internal sealed class PortMeter : IDisposable
{
    private readonly Meter meter = new(PaxosMeter.Name);

    public PortMeter(PaxosSettings settings, PortCounts ports)
    {
        KeyValuePair<string, object?>[] node = [new(Attributes.Cluster, settings.Cluster), new(Attributes.Node, settings.Node.ToString())];
        meter.CreateObservableGauge(
            "paxos.port.connections",
            () => ports.Connections.Select(each => new Measurement<int>(each.Count, [.. node, new(Attributes.Port, each.Port)])),
            "{connection}",
            "Connections that others have opened to a port of this node.");
        meter.CreateObservableCounter(
            "paxos.port.refusals",
            () => ports.AllRefusals.Select(
                each => new Measurement<long>(each.Count, [.. node, new(Attributes.Port, each.Port), new(Attributes.Limit, each.Limit)])),
            "{refusal}",
            "Connections and requests that a limit has refused.");
    }

    public void Dispose() => meter.Dispose();
}
