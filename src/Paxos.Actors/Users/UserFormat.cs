using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.Json;
using Paxos.Actors.Registers;
using Paxos.Protocol;

namespace Paxos.Actors.Users;

/// <summary>
/// The JSON of users in the log and in snapshots. A plain prefix is stored as a text without its star, and a folder as
/// <c>{"Folder":"shop"}</c>. So a stored permission has the same meaning under all log rules.
/// </summary>
internal static class UserFormat
{
    public static readonly JsonSerializerOptions Options = new(PlainJson.NewOptions()) { Converters = { new PermissionConverter() } };

    public static readonly ICodec<UserChange> Changes = new JsonCodec<UserChange>(Options);

    private sealed class PermissionConverter : JsonConverter<IReadOnlyList<string>>
    {
        public override IReadOnlyList<string> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        [
            .. JsonElement.ParseValue(ref reader).EnumerateArray().Select(stored => stored.ValueKind == JsonValueKind.Object
                ? stored.Deserialize<StoredFolder>(PlainJson.Options)!.Folder
                : Permission.OfPrefix(stored.GetString()!)),
        ];

        public override void Write(Utf8JsonWriter writer, IReadOnlyList<string> value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value.Select(Stored), PlainJson.Options);

        private static object Stored(string permission) =>
            Permission.IsFolder(permission) ? new StoredFolder(permission) : Permission.Stem(permission).ToString();
    }

    private sealed record StoredFolder(string Folder);
}
