using System.Buffers.Text;
using System.Text;
using Paxos.Remoting;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Server;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Apache;

/// <summary>The settings of a node that decide whether clients can use an imported tree as before.</summary>
/// <param name="SaslUsers">Without their passwords.</param>
internal sealed record ImportTarget(
    int MaxRequestBytes, string DigestAlgorithm, IReadOnlyList<string> SaslUsers, bool HasTls, int MinSessionTimeoutMs, int MaxSessionTimeoutMs)
{
    /// <summary>The most that this node can hold. 0: unknown.</summary>
    public long QuotaBytes { get; init; }

    public static ImportTarget Of(ZooKeeperOptions options) => new(
        options.MaxRequestBytes,
        options.DigestAlgorithm,
        [.. options.SaslUsers.Select(user => user.Split(':')[0])],
        options.SecureAddress.Length > 0,
        options.SessionTimeoutsMs.Min,
        options.SessionTimeoutsMs.Max);
}

/// <summary>Finds what will not work after an import.</summary>
internal static class ImportCheck
{
    private const int MaxNamed = 5;
    private const int MaxPathLength = 200;

    // A request has a header, the lengths of the path and the data, and a version.
    private const int SetDataBytes = 5 * sizeof(int);

    /// <summary>Returns one text for each kind of problem, with the znodes and the remedy.</summary>
    public static List<string> Warnings(StoredEnsemble stored, ImportTarget target)
    {
        var paths = new SortedDictionary<string, List<string>>(StringComparer.Ordinal);
        var largest = 0;
        List<string> large = [];
        foreach (var node in stored.Tree.Freeze())
        {
            if (SetDataBytes + Encoding.UTF8.GetByteCount(node.Path) + (node.Data?.Length ?? 0) is var bytes && bytes > target.MaxRequestBytes)
            {
                large.Add(node.Path);
                largest = Math.Max(largest, bytes);
            }
            if (ReferenceEquals(node.Acl, AccessRules.OpenToAll))
                continue;
            var problems = node.Acl.Select(entry => Problem(entry, target))
                .Append(node.Acl.Length > AccessRules.MaxEntries ? $"An ACL of more than {AccessRules.MaxEntries} entries applies, but cannot be set again." : null);
            foreach (var problem in problems.OfType<string>().Distinct())
                (paths.TryGetValue(problem, out var known) ? known : paths[problem] = []).Add(node.Path);
        }
        if (large.Count > 0)
            paths.Add($"Data that is too large for a request can be read, but not written again. {LargerRequests(largest)}", large);
        List<string> warnings = [.. paths.Select(problem => $"{problem.Key} {Named(problem.Value)}"), .. Timeouts(stored.TimeoutsMs, target)];
        if (target.QuotaBytes > 0 && stored.Tree.MemoryBytes > target.QuotaBytes)
            warnings.Add($"The tree needs {stored.Tree.MemoryBytes} bytes, so it cannot be imported with a quota of {target.QuotaBytes} (paxos.quota-bytes).");
        return warnings;
    }

    private static string LargerRequests(int bytes) => bytes <= ZooKeeperOptions.MaxMaxRequestBytes
        ? $"Set paxos.zookeeper.max-request-bytes (jute.maxbuffer) to at least {bytes}."
        : $"It needs {bytes} bytes, and paxos.zookeeper.max-request-bytes (jute.maxbuffer) allows at most {ZooKeeperOptions.MaxMaxRequestBytes}.";

    private static string? Problem(AclEntry entry, ImportTarget target) => (entry.Scheme, entry.Id ?? "") switch
    {
        (AccessRules.Digest, var id) => DigestProblem(id[(id.IndexOf(':') + 1)..], target.DigestAlgorithm),
        (AccessRules.Sasl, var id) when target.SaslUsers.Contains(id) => null,
        (AccessRules.Sasl, var id) when id.AsSpan().ContainsAny('@', '/') =>
            "Kerberos is not supported, so its principals in ACLs are locked out. Give these znodes ACLs of another scheme.",
        (AccessRules.Sasl, _) => "Users of the scheme sasl are locked out, because paxos.zookeeper.sasl-users lacks them. Kerberos is not supported.",
        (AccessRules.X509, _) => target.HasTls ? null : "Users of the scheme x509 are locked out until paxos.zookeeper.secure-address is set.",
        (AccessRules.World or AccessRules.Ip, _) when AccessRules.IsValid(entry, default) => null,
        (AccessRules.Ip, _) => "Clients are locked out by ACLs of the scheme ip that name no IPv4 network.",
        var (scheme, _) => $"The scheme '{UntrustedText.Printable(scheme ?? "", MaxPathLength)}' is not supported, so its users are locked out. Give these znodes other ACLs.",
    };

    // If no algorithm makes such a digest, it locked its user out before too.
    private static string? DigestProblem(string digest, string algorithm)
    {
        if (!Base64.IsValid(digest, out var bytes) || Digests.Makes(algorithm, bytes))
            return null;
        var others = string.Join(" or ", Digests.ThatMake(bytes));
        const int Sha224Bytes = 28;
        return others.Length > 0
            ? $"Users of the scheme digest are locked out, because their hashes are not {algorithm}. Set paxos.zookeeper.digest-algorithm (digestAlg) to {others}."
            : bytes == Sha224Bytes ? "Users of the scheme digest are locked out, because hashes of 224 bits (digestAlg) are not supported." : null;
    }

    private static IEnumerable<string> Timeouts(IReadOnlyCollection<int> timeoutsMs, ImportTarget target)
    {
        if (timeoutsMs.Count == 0)
            yield break;
        if (timeoutsMs.Max() is var max && max > target.MaxSessionTimeoutMs)
            yield return $"Sessions had timeouts of up to {max} ms, and get at most {target.MaxSessionTimeoutMs} ms. Set paxos.zookeeper.max-session-timeout.";
        if (timeoutsMs.Min() is var min && min < target.MinSessionTimeoutMs)
            yield return $"Sessions had timeouts from {min} ms, and get at least {target.MinSessionTimeoutMs} ms. Set paxos.zookeeper.min-session-timeout.";
    }

    private static string Named(List<string> paths) =>
        $"This concerns {string.Join(", ", paths.Order(StringComparer.Ordinal).Take(MaxNamed).Select(path => UntrustedText.Printable(path, MaxPathLength)))}"
        + (paths.Count > MaxNamed ? $" and {paths.Count - MaxNamed} more znodes." : ".");
}
