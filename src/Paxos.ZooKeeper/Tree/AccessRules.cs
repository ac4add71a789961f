using System.Globalization;
using Paxos.ZooKeeper.Records;

namespace Paxos.ZooKeeper.Tree;

[Flags]
internal enum Permissions
{
    Read = 1,
    Write = 2,
    Create = 4,
    Delete = 8,
    Admin = 16,
}

/// <summary>What a connection has proved about its client, such as the user "ann" of the scheme "digest".</summary>
internal readonly record struct Credential(string Scheme, string Id)
{
    /// <summary>The user who passes every check.</summary>
    public static readonly Credential Super = new("super", "");

    /// <summary>
    /// The place in the hash table in which Apache's server keeps the credentials of a connection. Clients see the order in the replies to
    /// whoAmI and getACL.
    /// </summary>
    public int JavaOrder
    {
        get
        {
            var hash = unchecked((37 * ((37 * 17) + JavaHash(Scheme))) + JavaHash(Id));
            return (hash ^ (hash >>> 16)) & 15;
        }
    }

    private static int JavaHash(string text)
    {
        var hash = 0;
        foreach (var unit in text)
            hash = unchecked((31 * hash) + unit);
        return hash;
    }
}

/// <summary>Checks and completes access control lists.</summary>
internal static class AccessRules
{
    public const string World = "world";
    public const string Anyone = "anyone";
    public const string Digest = "digest";
    public const string Ip = "ip";
    public const string Sasl = "sasl";
    public const string X509 = "x509";
    private const string Authenticated = "auth";

    // Each request goes through the whole list.
    public const int MaxEntries = 1000;

    public static readonly AclEntry[] OpenToAll = [new(31, World, Anyone)];

    /// <exception cref="RequestException">The caller lacks the permission.</exception>
    public static void Check(AclEntry[] acl, Permissions permission, ReadOnlySpan<Credential> credentials)
    {
        if (!Allows(acl, permission, credentials))
            throw new RequestException(ErrorCode.NoAuth);
    }

    /// <summary>Returns true if the caller has one of these permissions.</summary>
    public static bool Allows(AclEntry[] acl, Permissions permission, ReadOnlySpan<Credential> credentials)
    {
        if (acl.Length == 0 || credentials.Contains(Credential.Super))
            return true;
        foreach (var entry in acl)
        {
            if ((entry.Permissions & (int)permission) == 0)
                continue;
            if (entry is { Scheme: World, Id: Anyone })
                return true;
            foreach (var credential in credentials)
            {
                if (credential.Scheme == entry.Scheme && (credential.Id == entry.Id || (entry.Scheme == Ip && IsInNetwork(credential.Id, entry.Id!))))
                    return true;
            }
        }
        return false;
    }

    /// <summary>Returns the list as the tree stores it. Entries of the scheme "auth" stand for all users of the caller.</summary>
    /// <exception cref="RequestException">The list is empty or too long, or an entry is invalid.</exception>
    public static AclEntry[] Complete(AclEntry[]? acl, ReadOnlySpan<Credential> credentials, RequestOptions options)
    {
        var complete = new List<AclEntry>();
        foreach (var entry in (acl ?? []).Distinct())
        {
            if (entry.Scheme == Authenticated)
            {
                var before = complete.Count;
                foreach (var credential in credentials)
                {
                    if (credential.Scheme is not (Ip or World) && credential != Credential.Super)
                        complete.Add(new AclEntry(entry.Permissions, credential.Scheme, credential.Id));
                }
                if (complete.Count == before)
                    throw new RequestException(ErrorCode.InvalidAcl);
            }
            else if (IsValid(entry, options))
            {
                complete.Add(entry);
            }
            else
            {
                throw new RequestException(ErrorCode.InvalidAcl);
            }
            if (complete.Count > MaxEntries)
                throw new RequestException(ErrorCode.InvalidAcl);
        }
        return complete.Count > 0 ? Shared([.. complete]) : throw new RequestException(ErrorCode.InvalidAcl);
    }

    /// <summary>Returns a shared array if everyone has all permissions, because most nodes have such a list.</summary>
    public static AclEntry[] Shared(AclEntry[] acl) => acl.Length == 1 && acl[0] == OpenToAll[0] ? OpenToAll : acl;

    public static bool IsValid(AclEntry entry, RequestOptions options) => entry.Id is { } id && entry.Scheme switch
    {
        World => id == Anyone,
        Digest => PartsLikeJava(id) == 2,
        Ip => NetworkOf(id) is not null,
        Sasl => options.HasFlag(RequestOptions.AllowSasl) && id.Length > 0,
        // Such as CN=shop. No library checks it, because the result must be the same on all nodes.
        X509 => options.HasFlag(RequestOptions.AllowX509) && id.IndexOf('=') > 0,
        _ => false,
    };

    // Java's split drops empty parts at the end.
    private static int PartsLikeJava(string id) => id.TrimEnd(':') is { Length: > 0 } trimmed ? trimmed.Split(':').Length : 0;

    private static bool IsInNetwork(string address, string network)
    {
        if (NetworkOf(address) is not var (own, _) || NetworkOf(network) is not var (other, bits))
            return false;
        var mask = bits == 0 ? 0 : uint.MaxValue << (32 - bits);
        return (own & mask) == (other & mask);
    }

    private static (uint Address, int Bits)? NetworkOf(string text)
    {
        var bits = 32;
        if (text.IndexOf('/') is >= 0 and var slash)
        {
            if (!int.TryParse(text.AsSpan(slash + 1), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out bits) || bits is < 0 or > 32)
                return null;
            text = text[..slash];
        }
        if (text.Split('.') is not { Length: 4 } parts)
            return null;
        var address = 0u;
        foreach (var part in parts)
        {
            if (!byte.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                return null;
            address = (address << 8) | number;
        }
        return (address, bits);
    }
}
