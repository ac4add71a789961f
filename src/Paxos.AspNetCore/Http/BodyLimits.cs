using Paxos.Actors.Exceptions;
using Paxos.Actors.Limits;
using Paxos.Actors.Settings;
using Paxos.Remoting;
using Paxos.Remoting.Sockets;

namespace Paxos.AspNetCore.Http;

/// <summary>Limits the memory for the bodies and the answers of all requests in progress, and counts the refusals.</summary>
internal sealed class BodyLimits(HttpLimits settings, PortCounts counts, LogThrottle failures)
{
    private readonly SharedBuffer buffered = settings.NewBuffer();

    /// <summary>Begins to count the bytes of a request. The caller disposes of the result when the request ends.</summary>
    public RequestMemory Begin(HttpContext context)
    {
        var memory = new RequestMemory(buffered, settings.ConnectionBufferBytes, RefuseBytes);
        context.Features.Set(memory);
        return memory;
    }

    /// <summary>Counts a response if it refuses a body because of its size.</summary>
    public void Count(int status)
    {
        if (status == StatusCodes.Status413PayloadTooLarge)
            counts.RefusalsOf(PortCounts.Http, "max-body-bytes").Add();
    }

    /// <summary>Counts a request for which there is no memory, and returns its error.</summary>
    private NotAppliedException RefuseBytes()
    {
        counts.RefusalsOf(PortCounts.Http, "max-buffered-bytes").Add();
        var reason = $"requests in progress have reached the limit of {buffered.MaxBytes} bytes ({HttpLimits.Path}.max-buffered-bytes)";
        failures.Warn($"HTTP: large requests are refused, because the {reason}.");
        return new NotAppliedException(NotAppliedReason.Overloaded, $"This node's {reason}. Try again later.");
    }
}
