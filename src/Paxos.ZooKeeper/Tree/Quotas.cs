using System.Globalization;
using System.Text;
using Paxos.ZooKeeper.Records;

namespace Paxos.ZooKeeper.Tree;

/// <summary>
/// Quotas are nodes below /zookeeper/quota. For the path P, zookeeper_limits holds the limits, and zookeeper_stats the usage.
/// </summary>
internal static class Quotas
{
    private const string LimitName = "/zookeeper_limits";
    private const string UsageName = "/zookeeper_stats";

    public static bool IsLimit(string path) => path.StartsWith(PathRules.Quota, StringComparison.Ordinal) && path.EndsWith(LimitName, StringComparison.Ordinal);

    /// <summary>Counts a node that was created, deleted or changed. The usage node's stat does not change.</summary>
    public static void Count(ZNodeTree tree, string path, int bytes, int count)
    {
        if (path.StartsWith(PathRules.Quota, StringComparison.Ordinal) && path.EndsWith(UsageName, StringComparison.Ordinal) && count > 0)
            Recount(tree, path[PathRules.Quota.Length..^UsageName.Length]);
        if (RuleFor(tree, path) is not { } limited || tree.Find(PathRules.Quota + limited + UsageName) is not { } usage)
            return;
        var before = Limits.Parse(usage.Data);
        tree.Put(usage with { Data = Encode(before.Count + count, before.Bytes + bytes) });
    }

    /// <exception cref="RequestException">The change would exceed a hard limit.</exception>
    public static void Check(ZNodeTree tree, string path, int bytes, int count)
    {
        if (RuleFor(tree, path) is not { } limited || tree.Find(PathRules.Quota + limited + UsageName) is not { } usageNode)
            return;
        var (limits, usage) = (Limits.Parse(tree.Find(PathRules.Quota + limited + LimitName)!.Data), Limits.Parse(usageNode.Data));
        if ((count != 0 && limits.CountHard >= 0 && usage.Count + count > limits.CountHard)
            || (bytes != 0 && limits.BytesHard >= 0 && usage.Bytes + bytes > limits.BytesHard))
        {
            throw new RequestException(ErrorCode.QuotaExceeded);
        }
    }

    /// <summary>Returns the paths whose usage is above a soft limit, each with its usage and its limits.</summary>
    public static List<(string Path, string Usage, string Limits)> Exceeded(ZNodeTree tree)
    {
        var exceeded = new List<(string, string, string)>();
        if (tree.QuotaCount == 0)
            return exceeded;
        foreach (var node in tree.Subtree(PathRules.Quota).Where(node => IsLimit(node.Path)))
        {
            var path = node.Path[PathRules.Quota.Length..^LimitName.Length];
            if (tree.Find(PathRules.Quota + path + UsageName) is not { } usageNode)
                continue;
            var (limits, usage) = (Limits.Parse(node.Data), Limits.Parse(usageNode.Data));
            if ((limits.Count >= 0 && usage.Count > limits.Count) || (limits.Bytes >= 0 && usage.Bytes > limits.Bytes))
                exceeded.Add((path.Length == 0 ? PathRules.Root : path, Encoding.UTF8.GetString(usageNode.Data!), Encoding.UTF8.GetString(node.Data!)));
        }
        return exceeded;
    }

    // The nearest node with limits at or above the path.
    private static string? RuleFor(ZNodeTree tree, string path)
    {
        if (tree.QuotaCount == 0)
            return null;
        // From the root down, because the path can have 100,000 parts, and only the first ones have nodes below /zookeeper/quota.
        string? nearest = null;
        for (var end = path.IndexOf('/', 1); ; end = path.IndexOf('/', end + 1))
        {
            var at = end < 0 ? path : path[..end];
            if (tree.Find(PathRules.Quota + at) is null)
                return nearest;
            if (tree.Find(PathRules.Quota + at + LimitName) is not null)
                nearest = at;
            if (end < 0)
                return nearest;
        }
    }

    /// <summary>Counts the usage of all quotas again, after the tree was changed without <see cref="Count"/>.</summary>
    public static void RecountAll(ZNodeTree tree)
    {
        foreach (var limit in tree.Subtree(PathRules.Quota).Where(node => IsLimit(node.Path)).ToList())
            Recount(tree, limit.Path[PathRules.Quota.Length..^LimitName.Length]);
    }

    private static void Recount(ZNodeTree tree, string path)
    {
        if (tree.Find(PathRules.Quota + path + UsageName) is not { } usage)
            return;
        var (count, bytes) = tree.TotalOf(path.Length == 0 ? PathRules.Root : path);
        tree.Put(usage with { Data = Encode(count, bytes) });
    }

    private static byte[] Encode(long count, long bytes) => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"count={count},bytes={bytes}"));

    // −1: no limit.
    private readonly record struct Limits(long Count, long Bytes, long CountHard, long BytesHard)
    {
        public static Limits Parse(byte[]? data)
        {
            var limits = new Limits(-1, -1, -1, -1);
            foreach (var part in Encoding.UTF8.GetString(data ?? []).Split([',', ';'], StringSplitOptions.RemoveEmptyEntries))
            {
                var pair = part.Split('=');
                if (pair.Length < 2 || !long.TryParse(pair[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
                    continue;
                limits = pair[0] switch
                {
                    "count" => limits with { Count = number },
                    "bytes" => limits with { Bytes = number },
                    "countHardLimit" => limits with { CountHard = number },
                    "byteHardLimit" => limits with { BytesHard = number },
                    _ => limits,
                };
            }
            return limits;
        }
    }
}
