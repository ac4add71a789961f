using Paxos.Actors.Settings;

namespace Paxos.Cli.Input;

/// <summary>The option <c>--protocol</c></summary>
internal static class ProtocolOption
{
    /// <param name="more">Added to the description.</param>
    public static ChoiceOption Create(string more = "") =>
        new("--protocol", "protocol", $"Protocol that keeps the replicated logs: {string.Join(" or ", ProtocolNames.All)}{more}", [.. ProtocolNames.All]);
}
