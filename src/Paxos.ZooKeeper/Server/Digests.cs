using System.Security.Cryptography;

namespace Paxos.ZooKeeper.Server;

/// <summary>The hashes of the scheme digest, by their names in Java.</summary>
internal static class Digests
{
    private static readonly (string Name, HashAlgorithmName Algorithm, int Bytes)[] All =
    [
        ("SHA1", HashAlgorithmName.SHA1, 20),
        ("SHA-256", HashAlgorithmName.SHA256, 32),
        ("SHA-384", HashAlgorithmName.SHA384, 48),
        ("SHA-512", HashAlgorithmName.SHA512, 64),
        ("SHA3-256", HashAlgorithmName.SHA3_256, 32),
        ("SHA3-384", HashAlgorithmName.SHA3_384, 48),
        ("SHA3-512", HashAlgorithmName.SHA3_512, 64),
        ("MD5", HashAlgorithmName.MD5, 16),
    ];

    /// <summary>Returns null if the name can be used. Otherwise it returns the rest of a sentence that begins with the setting.</summary>
    public static string? Problem(string name) => Find(name) switch
    {
        { Name: null } => $"is '{name}'. Use one of {string.Join(", ", All.Select(each => each.Name))}",
        var found when found.Name.StartsWith("SHA3", StringComparison.Ordinal) && !SHA3_256.IsSupported => $"is {name}, which this operating system lacks",
        _ => null,
    };

    public static string Of(string name, byte[] secret) => Convert.ToBase64String(CryptographicOperations.HashData(Find(name).Algorithm, secret));

    /// <summary>Returns true if the algorithm may have made a digest of this many bytes.</summary>
    public static bool Makes(string name, int bytes) => Find(name).Bytes == bytes;

    public static IEnumerable<string> ThatMake(int bytes) => All.Where(each => each.Bytes == bytes).Select(each => each.Name);

    // Java ignores the case, and also knows SHA, SHA-1 and SHA256.
    private static (string Name, HashAlgorithmName Algorithm, int Bytes) Find(string name) =>
        Array.Find(All, each => Plain(each.Name) == (Plain(name) is "SHA" ? "SHA1" : Plain(name)));

    private static string Plain(string name) => name.Replace("-", "", StringComparison.Ordinal).ToUpperInvariant();
}
