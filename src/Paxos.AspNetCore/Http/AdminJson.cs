using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.Json;

namespace Paxos.AspNetCore.Http;

/// <summary>The documents that both <c>paxos node</c> and an app serve.</summary>
[JsonSerializable(typeof(Problem))]
[JsonSerializable(typeof(StatusDocument))]
[JsonSerializable(typeof(BallotDocument))]
[JsonSerializable(typeof(MemberRequest))]
[JsonSerializable(typeof(PauseDocument))]
[JsonSerializable(typeof(AcceptRequest))]
[JsonSerializable(typeof(AcceptedDocument))]
[JsonSerializable(typeof(InitDocument))]
[JsonSerializable(typeof(LeaderRequest))]
[JsonSerializable(typeof(ConfigurationDocument))]
[JsonSerializable(typeof(LeaderDocument))]
internal sealed partial class AdminJson : JsonSerializerContext
{
    public static AdminJson Http { get; } = new(Plain(indented: false));

    public static JsonSerializerOptions Plain(bool indented) => new(PlainJson.NewOptions())
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        // This JSON is never put into HTML.
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        WriteIndented = indented,
    };
}
