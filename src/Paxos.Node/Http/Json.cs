using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Actors.Users;
using Paxos.TestKit.Animations;
using Paxos.ZooKeeper.Apache;

namespace Paxos.Node.Http;

[JsonSerializable(typeof(Problem))]
[JsonSerializable(typeof(StatusDocument))]
[JsonSerializable(typeof(BallotDocument))]
[JsonSerializable(typeof(ActivityDocument))]
[JsonSerializable(typeof(RegisterDocument))]
[JsonSerializable(typeof(RangeDocument))]
[JsonSerializable(typeof(MemberRequest))]
[JsonSerializable(typeof(LeaderRequest))]
[JsonSerializable(typeof(ConfigurationDocument))]
[JsonSerializable(typeof(LeaderDocument))]
[JsonSerializable(typeof(User))]
[JsonSerializable(typeof(UsersDocument))]
[JsonSerializable(typeof(ZNodeDocument))]
[JsonSerializable(typeof(ImportTarget))]
[JsonSerializable(typeof(ScenariosDocument))]
[JsonSerializable(typeof(Animation))]
internal sealed partial class Json : JsonSerializerContext
{
    public static Json Http { get; } = new(Plain(indented: false));

    /// <summary>Leaves out fields that are null.</summary>
    public static Json Compact { get; } =
        new(new JsonSerializerOptions(Plain(indented: false)) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull });

    public static JsonSerializerOptions Plain(bool indented) => new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        // This JSON is never put into HTML.
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        WriteIndented = indented,
    };
}
