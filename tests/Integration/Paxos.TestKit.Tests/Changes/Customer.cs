using System.Text.Json;
using System.Text.Json.Serialization;

namespace Paxos.TestKit.Tests.Changes;

public sealed record Customer(string Name)
{
    /// <summary>Holds the properties that only other releases know, so that an update writes them back.</summary>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Others { get; init; }
}
