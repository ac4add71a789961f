using System.Globalization;
using Microsoft.Extensions.Logging;
using Paxos.TestKit.Hosting;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.AkkaCluster.Nodes;

/// <summary>Copies what an app writes with Serilog's own API to the log of its machine. The kit does not reference Serilog.</summary>
internal sealed class SerilogEvents
{
    // A logger with a context passes each event on to its parent.
    private object? last;

    public void OnEvent(object logEvent, VirtualProcess process)
    {
        if (logEvent == last || CopyingLoggerFactory.IsForwarding)
            return;
        dynamic entry = last = logEvent;
        // Both libraries number their levels alike.
        var (level, cause) = ((LogLevel)(int)entry.Level, (Exception?)entry.Exception);
        var text = (string)entry.RenderMessage(CultureInfo.InvariantCulture);
        new VirtualHostLog(process, "Serilog").Log(level, eventId: default, text, cause, (same, _) => same);
    }
}
