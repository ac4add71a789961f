using System.Globalization;
using System.Net.Sockets;

namespace Paxos.Remoting.Sockets;

/// <summary>
/// Refuses new connections when few file descriptors are left, because a process without any cannot write its files, and aborts. A new
/// descriptor gets the lowest free number, so a high number means that few are left.
/// </summary>
internal sealed class DescriptorGuard
{
    // As in etcd. If the limit is low, an eighth of it is enough.
    private const int MaxReserved = 150;

    /// <summary>The number of file descriptors that this process may open.</summary>
    public static readonly int Limit = ReadLimit();
    private static readonly int Reserved = Math.Min(MaxReserved, Limit / 8);

    private readonly string refused;
    private readonly int reserved;
    private readonly LogThrottle warnings;

    private DescriptorGuard(string refused, int reserved, Action<string> warn)
    {
        this.refused = refused;
        this.reserved = reserved;
        warnings = new LogThrottle(LogThrottle.Minute, warn);
    }

    public static DescriptorGuard ForHttp(Action<string> warn) => new("HTTP connections", Reserved, warn);

    public static DescriptorGuard ForRemoting(Action<string> warn) => new("connections of other actor systems", Reserved / 2, warn);

    public static DescriptorGuard ForZooKeeper(Action<string> warn) => new("connections of ZooKeeper's clients", Reserved, warn);

    public bool Admits(Socket accepted)
    {
        if (accepted.Handle < Limit - reserved)
            return true;
        warnings.Warn(
            $"New {refused} are closed, because most of the {Limit} file descriptors are in use. Raise the limit (ulimit -n), or look for "
            + "clients that do not close their connections.");
        return false;
    }

    // Only Linux has this file. Elsewhere no limit is known.
    private static int ReadLimit()
    {
        const string Limits = "/proc/self/limits";
        const string Name = "Max open files";
        var line = File.Exists(Limits) ? File.ReadLines(Limits).FirstOrDefault(line => line.StartsWith(Name, StringComparison.Ordinal)) : null;
        return int.TryParse(line?[Name.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0], NumberStyles.None, CultureInfo.InvariantCulture, out var limit)
            ? limit
            : int.MaxValue;
    }
}
