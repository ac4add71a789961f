using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;
using Paxos.Actors.Decisions;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Users;

/// <summary>
/// A user of the cluster. The lists have a <see cref="Permission"/> for the keys and names that the user may read, write or administer.
/// </summary>
internal sealed record User
{
    /// <summary>The user who needs no entry, because a certificate of the cluster's authority with this name is enough.</summary>
    public static readonly User BuiltIn = new() { Name = "admin", Admin = [""] };

    public string Name { get; init; } = "";

    /// <summary>The SHA-256 of the token, in hexadecimal. Null: the user has only a certificate.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TokenHash { get; init; }

    public IReadOnlyList<string> Read { get; init => field = Shortest(value); } = [];

    public IReadOnlyList<string> Write { get; init => field = Shortest(value); } = [];

    public IReadOnlyList<string> Admin { get; init => field = Shortest(value); } = [];

    /// <summary>Returns what is wrong with this user, or null.</summary>
    [JsonIgnore]
    public string? Problem
    {
        get
        {
            if (!NodeId.IsValid(Name))
                return $"'{Name}' is no name of a user. Use 1 to {NodeId.MaxLength} characters of a-z A-Z 0-9 - _ .";
            if (Name == BuiltIn.Name)
                return $"The user {Name} is built in. 'paxos certificates' creates its certificate.";
            if (TokenHash is not null && (TokenHash.Length != SHA256.HashSizeInBytes * 2 || !TokenHash.All(char.IsAsciiHexDigitLower)))
                return "The tokenHash is no SHA-256 in lower-case hexadecimal digits.";
            if (Permissions.Any(permission => permission is null || InstanceName.Problem($"{Permission.Stem(permission)}x") is not null))
                return "No key can begin with one of the permissions. Write them like orders, orders/2026 or orders-*.";
            return Permissions.Any() ? null : "The user has no permission. Give one or more of read, write and admin.";
        }
    }

    /// <summary>False for the built-in user and for a node, whose permissions never change.</summary>
    [JsonIgnore]
    public bool IsStored => Name != BuiltIn.Name && NodeId.IsValid(Name);

    /// <summary>The permissions of all three lists.</summary>
    [JsonIgnore]
    public IEnumerable<string> Permissions => [.. Read, .. Write, .. Admin];

    /// <summary>Returns null if the user may do this, or else what the user must be told.</summary>
    /// <inheritdoc cref="May"/>
    public string? Refuse(Access access, string key, bool isPrefix)
    {
        if (May(access, key, isPrefix))
            return null;
        var permission = access.ToString().ToLowerInvariant();
        var keys = key.Length == 0 ? "all keys" : $"'{(isPrefix ? Permission.OfPrefix(key) : key)}'";
        return $"User {Name} has no permission '{permission}' for {keys}. "
            + $"An admin replaces all permissions of a user with 'paxos users set {Name} --{permission} KEYS ...'.";
    }

    /// <summary>Returns null if this user administers all keys of the other one, or else what this user must be told.</summary>
    public string? RefuseToManage(User other) => other.Permissions
        // A permission that covers a key also covers the folder of that name.
        .Select(permission => Refuse(Access.Admin, Permission.Stem(permission).ToString(), isPrefix: !Permission.IsFolder(permission)))
        .FirstOrDefault(refusal => refusal is not null);

    /// <param name="key">A decoded key or name. Empty: all.</param>
    /// <param name="isPrefix">True: the request is for all keys that begin with this one.</param>
    public bool May(Access access, string key, bool isPrefix) =>
        Permission.Covers(Admin, key, isPrefix)
        || (access <= Access.Write && Permission.Covers(Write, key, isPrefix))
        || (access == Access.Read && Permission.Covers(Read, key, isPrefix));

    /// <summary>
    /// Returns the idempotency key for the log. Two users may choose the same key, and one must not get the result of the other.
    /// </summary>
    public string OwnKey(string idempotencyKey) =>
        // The hash is never longer than a key may be. No name contains a slash.
        TransientKeys.Mark(Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{Name}/{idempotencyKey}"))), idempotencyKey);

    public bool Equals(User? other) =>
        other is not null
        && Name == other.Name
        && TokenHash == other.TokenHash
        && Read.SequenceEqual(other.Read)
        && Write.SequenceEqual(other.Write)
        && Admin.SequenceEqual(other.Admin);

    public override int GetHashCode() => HashCode.Combine(Name, TokenHash);

    // The log stores "shop/*" like "shop/", so a user must be the same with either.
    private static IReadOnlyList<string> Shortest(IReadOnlyList<string>? permissions) =>
        [.. (permissions ?? []).Select(permission => permission is "*" or [.., '/', '*'] ? permission[..^1] : permission)];
}

/// <summary>What a request does with a key. Each permission includes those before it.</summary>
internal enum Access
{
    Read,
    Write,
    Admin,
}
