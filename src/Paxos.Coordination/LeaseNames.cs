using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Paxos.Protocol.Leases;

namespace Paxos.Coordination;

/// <summary>Leases, locks and elections share one state machine, so their names begin with their kind.</summary>
internal static class LeaseNames
{
    public const string Lease = "lease/";
    public const string Lock = "lock/";
    public const string Election = "election/";

    private const string Digest = "sha256:";
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>
    /// Returns the name in the state machine. Names of Akka.NET may be longer than the state machine allows, and may contain anything. Such
    /// a name is replaced by its digest, so that two names never become the same lease.
    /// </summary>
    public static string Of(string kind, string name) => Fits(kind + name) && !name.StartsWith(Digest, StringComparison.Ordinal)
        ? kind + name
        : kind + Digest + Convert.ToHexStringLower(SHA256.HashData(MemoryMarshal.AsBytes(name.AsSpan())));

    /// <summary>Like <see cref="Of"/>, but also takes the digest that a list shows in place of a name.</summary>
    public static string OfListed(string kind, string name) =>
        name.StartsWith(Digest, StringComparison.Ordinal) && name.Length == Digest.Length + (2 * SHA256.HashSizeInBytes)
            ? kind + name
            : Of(kind, name);

    private static bool Fits(string name)
    {
        try
        {
            return Strict.GetByteCount(name) <= LeaseCommand.MaxNameBytes;
        }
        catch (EncoderFallbackException)
        {
            return false;
        }
    }
}
