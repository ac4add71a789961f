using System.Text.Json;
using System.Text.Json.Serialization;
using Paxos.Scenarios.Rendering;
using Paxos.ZooKeeper.Apache;

namespace Paxos.Node.Http;

[JsonSerializable(typeof(ActivityDocument))]
[JsonSerializable(typeof(CallerDocument))]
[JsonSerializable(typeof(ZNodeDocument))]
[JsonSerializable(typeof(ImportTarget))]
[JsonSerializable(typeof(ScenariosDocument))]
[JsonSerializable(typeof(Animation))]
internal sealed partial class Json : JsonSerializerContext
{
    public static Json Http { get; } =
        new(new JsonSerializerOptions(AdminJson.Plain(indented: false)) { Converters = { new Base64InPieces() } });

    /// <summary>Leaves out fields that are null.</summary>
    public static Json Compact { get; } =
        new(new JsonSerializerOptions(AdminJson.Plain(indented: false)) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull });
}
