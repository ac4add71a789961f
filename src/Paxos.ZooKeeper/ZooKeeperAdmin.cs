using Paxos.ZooKeeper.Server;

namespace Paxos.ZooKeeper;

/// <summary>
/// The commands of ZooKeeper's admin server, for the HTTP server of a node: GET /commands returns <see cref="List"/>, and
/// GET /commands/NAME returns <see cref="Answer"/>.
/// </summary>
internal sealed class ZooKeeperAdmin
{
    /// <summary>Null: the node has not started yet.</summary>
    internal ZooKeeperServer? Server { get; set; }

    /// <summary>Null: the node has not started yet.</summary>
    public ZooKeeperStatus? Status => Server?.Status;

    /// <summary>Returns an HTML page with a link to each command.</summary>
    public static string List() => string.Concat(AdminCommands.Names.Select(name => $"<a href=\"/commands/{name}\">{name}</a>\n<br/>\n"));

    /// <summary>Returns the command's answer as JSON. It has the field "error" if there is no such command.</summary>
    /// <param name="name">The name of the command, or its four-letter word.</param>
    /// <param name="traceMask">The request's parameter traceMask. Only set_trace_mask uses it.</param>
    public string Answer(string name, string? traceMask = null) =>
        (Server?.Commands.Answer(name, traceMask) ?? AdminCommands.Failed(name, AdminCommands.NotServing)).ToString();
}
