using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Paxos.Actors.Users;

/// <summary>
/// The secret of a user: the name, a dot, and 256 random bits. Nodes know only its SHA-256. The bits are random, so a slow hash such as
/// bcrypt would protect them no better.
/// </summary>
internal static class Token
{
    private const int RandomBytes = 32;

#pragma warning disable RS0030 // A secret must never come from a seed.
    public static string Create(string user) => $"{user}.{Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(RandomBytes))}";
#pragma warning restore RS0030

    public static string Hash(string token) => Convert.ToHexStringLower(HashData(token));

    /// <summary>Returns the name in the token. Null: it is no token.</summary>
    public static string? UserOf(string token) => token.LastIndexOf('.') is var dot and > 0 ? token[..dot] : null;

    /// <summary>Compares in constant time.</summary>
    public static bool Proves(string token, User user) =>
        user.TokenHash is { } hash && CryptographicOperations.FixedTimeEquals(HashData(token), Convert.FromHexString(hash));

    private static byte[] HashData(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));
}
