using System.CommandLine;
using Paxos.Actors.Settings;

namespace Paxos.Node.Commands;

/// <summary>The option <c>--protocol</c></summary>
internal static class ProtocolOption
{
    /// <param name="more">Added to the description.</param>
    public static Option<string?> Create(string more = "")
    {
        var option = new Option<string?>("--protocol")
        {
            Description = $"Protocol that keeps the replicated logs: {string.Join(" or ", ProtocolNames.All)}{more}",
            HelpName = "NAME",
        };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var name }] && !ProtocolNames.All.Contains(name))
                result.AddError($"--protocol: there is no protocol '{name}'. Use {string.Join(" or ", ProtocolNames.All)}.");
        });
        return option;
    }
}
