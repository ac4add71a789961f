using System.Text.Json.Serialization;

namespace Paxos.Node.Client;

internal sealed record EndpointStatus(string Endpoint, StatusDocument? Status, string? Problem)
{
    /// <summary>True: the node has answered, but the user may not see its status.</summary>
    [JsonIgnore]
    public bool IsRefused { get; init; }
}
