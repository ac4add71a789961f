using System.Text.Json.Serialization;
using Paxos.Actors.Users;

namespace Paxos.AspNetCore.Http;

/// <summary>The paths of the users, which only <c>paxos node</c> serves.</summary>
internal static class UserPaths
{
    public const string All = "/v1/users";
    public const string Prefix = All + "/";
    public const string Permissions = "/v1/permissions/";
}

internal sealed record UsersDocument(IReadOnlyList<User> Users);

/// <summary>All permissions of a user. A missing list is empty.</summary>
internal sealed record PermissionsDocument(
    IReadOnlyList<string>? Read = null, IReadOnlyList<string>? Write = null, IReadOnlyList<string>? Admin = null);

[JsonSerializable(typeof(User))]
[JsonSerializable(typeof(PermissionsDocument))]
[JsonSerializable(typeof(UsersDocument))]
internal sealed partial class UserJson : JsonSerializerContext
{
    public static UserJson Http { get; } = new(AdminJson.Plain(indented: false));
}
