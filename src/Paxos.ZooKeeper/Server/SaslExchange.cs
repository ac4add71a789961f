using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Server;

/// <summary>Authenticates the client of one connection with SASL and the mechanism DIGEST-MD5 (RFC 2831).</summary>
/// <param name="users">Names and passwords, such as "ann:secret". Empty: the server does not know SASL.</param>
internal sealed class SaslExchange(IReadOnlyList<string> users, string nonce)
{
    // ZooKeeper's clients expect this name instead of the server's own.
    private const string Realm = "zk-sasl-md5";
    private const int MaxTokenBytes = 4096;

    private static readonly Regex Directive = new(
        """(?<name>[a-z-]+)=("(?<value>[^"]*)"|(?<value>[^",]*))""", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking);

    /// <summary>Takes the client's next token.</summary>
    /// <param name="answer">Null: there is no next step.</param>
    /// <param name="user">Null: the user is not known yet.</param>
    /// <returns>False: the user or the password is wrong.</returns>
    public bool TryAnswer(byte[]? token, out byte[]? answer, out Credential? user)
    {
        (answer, user) = (null, null);
        // Like Apache's server without a SASL configuration. The client may go on without SASL.
        if (users.Count == 0)
            return true;
        if (token is null or [])
        {
            answer = Encoding.UTF8.GetBytes($"realm=\"{Realm}\",nonce=\"{nonce}\",qop=\"auth\",charset=utf-8,algorithm=md5-sess");
            return true;
        }
        if (token.Length > MaxTokenBytes)
            return false;
        var fields = Directive.Matches(Encoding.UTF8.GetString(token))
            .GroupBy(match => match.Groups["name"].Value)
            .ToDictionary(group => group.Key, group => group.First().Groups["value"].Value);
        var name = fields.GetValueOrDefault("username", "");
        var known = users.FirstOrDefault(entry => entry.StartsWith(name + ":", StringComparison.Ordinal));
        if (known is null || fields.GetValueOrDefault("nonce") != nonce)
            return false;
        var password = known[(name.Length + 1)..];
        var expected = Encoding.UTF8.GetBytes(Digest(fields, name, password, "AUTHENTICATE"));
        if (!CryptographicOperations.FixedTimeEquals(expected, Encoding.UTF8.GetBytes(fields.GetValueOrDefault("response", ""))))
            return false;
        answer = Encoding.UTF8.GetBytes("rspauth=" + Digest(fields, name, password, ""));
        user = new Credential(AccessRules.Sasl, name);
        return true;
    }

    private string Digest(Dictionary<string, string> fields, string name, string password, string method)
    {
        var clientNonce = fields.GetValueOrDefault("cnonce", "");
        var user = Md5($"{name}:{fields.GetValueOrDefault("realm", "")}:{password}");
        var first = Hex(Md5([.. user, .. Encoding.UTF8.GetBytes($":{nonce}:{clientNonce}")]));
        var second = Hex(Md5($"{method}:{fields.GetValueOrDefault("digest-uri", "")}"));
        return Hex(Md5($"{first}:{nonce}:{fields.GetValueOrDefault("nc", "")}:{clientNonce}:auth:{second}"));
    }

    private static byte[] Md5(string text) => Md5(Encoding.UTF8.GetBytes(text));

#pragma warning disable CA5351 // The mechanism is defined with MD5.
    private static byte[] Md5(byte[] bytes) => MD5.HashData(bytes);
#pragma warning restore CA5351

    private static string Hex(byte[] bytes) => Convert.ToHexStringLower(bytes);
}
