using System.Diagnostics;

namespace Paxos.TestKit.Runtime;

internal static class CallStack
{
    private const int MaxLines = 14;

    private static readonly string[] Hidden =
        [$" {typeof(CallStack).Namespace}.", " System.Diagnostics.Tracing.", " System.Threading.TimerQueueTimer", " System.Runtime.CompilerServices."];

    /// <summary>Returns the callers, without the frames of the simulation and of .NET's plumbing.</summary>
    public static string Here() => string.Join('\n', new StackTrace(fNeedFileInfo: true).ToString()
        .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        .Where(line => !Hidden.Any(name => line.Contains(name, StringComparison.Ordinal)))
        .Take(MaxLines)
        .Select(line => $"   {line}"));
}
