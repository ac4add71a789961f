using System.Text;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Server;

internal static class Authentication
{
    /// <summary>Checks a request of the type "auth". A wrong password is no error, because it only makes another user.</summary>
    /// <param name="subject">Of the client's certificate, which the connection has from the beginning. Null: there is none.</param>
    /// <param name="added">The new credentials of the connection.</param>
    public static ErrorCode Check(AuthRequest request, string? subject, ZooKeeperOptions options, out Credential[] added)
    {
        added = [];
        if (request.Scheme == AccessRules.Ip || (request.Scheme == AccessRules.X509 && subject is not null))
            return ErrorCode.Ok;
        if (request.Scheme != AccessRules.Digest)
            return ErrorCode.AuthFailed;
        var secret = Encoding.UTF8.GetString(request.Auth ?? []);
        var digest = $"{secret.Split(':')[0]}:{Digests.Of(options.DigestAlgorithm, Encoding.UTF8.GetBytes(secret))}";
        var user = new Credential(AccessRules.Digest, digest);
        added = digest == options.SuperDigest ? [Credential.Super, user] : [user];
        return ErrorCode.Ok;
    }
}
