using System.Diagnostics;
using Paxos.Protocol;

namespace Paxos.Actors.Log;

/// <summary>Receives the outcome of one command, in one call. The methods must not block.</summary>
internal abstract class Completion
{
    /// <summary>The span of the call. Null: the caller is not traced.</summary>
    public Activity? Span { get; init; }

    public abstract void Succeed(Value result);

    public abstract void Fail(Exception reason);
}
