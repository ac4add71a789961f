using Paxos.Protocol;

namespace Paxos.Scenarios.Playback;

internal closed record FoundingCommand : Command
{
    public sealed record Init(NodeId Node) : FoundingCommand;

    /// <summary>The node starts again with an empty data directory.</summary>
    public sealed record Wipe(NodeId Node) : FoundingCommand;

    /// <summary>The node sends a Hello to each other node.</summary>
    public sealed record Beat(NodeId Node) : FoundingCommand;

    /// <summary>The nodes exchange Hellos until nothing changes. Messages in flight stay there.</summary>
    public sealed record Hear : FoundingCommand;
}

internal sealed class FoundingLanguage(Vocabulary words) : ILanguage
{
    public Command Parse(string verb, string rest) => verb switch
    {
        "init" => new FoundingCommand.Init(words.Node(words.Only(rest, "init a"))),
        "wipe" => new FoundingCommand.Wipe(words.Node(words.Only(rest, "wipe a"))),
        "beat" => new FoundingCommand.Beat(words.Node(words.Only(rest, "beat a"))),
        "hear" when rest.Length == 0 => new FoundingCommand.Hear(),
        "deliver" or "drop" or "duplicate" or "delay" or "wait" or "crash" or "restart" => words.Parse(verb, rest)!,
        _ => throw words.Problem(
            $"'{verb}' is no command. The commands: init, wipe, beat, hear, deliver, drop, duplicate, delay, wait, crash, restart"),
    };
}
