using Paxos.Protocol;

namespace Paxos.Scenarios.Playback;

internal sealed class DecreeLanguage(Configuration configuration, Vocabulary words) : ILanguage
{
    // The first configuration, and the changes in the order of the file.
    private readonly List<Configuration> configurations = [configuration];

    public Command Parse(string verb, string rest) => verb switch
    {
        "decide" => ParseDecide(rest),
        "read" => new Command.Read(Voter(words.Only(rest, "read a"))),
        "change" => ParseChange(rest),
        "learn" => new Command.Learn(words.Node(words.Only(rest, "learn d"))),
        _ => words.Parse(verb, rest)
            ?? throw words.Problem($"'{verb}' is no command. The commands: nodes, decide, read, learn, change, {Vocabulary.Commands}"),
    };

    private Command.Decide ParseDecide(string rest)
    {
        var parts = rest.Split(' ', 2, StringSplitOptions.TrimEntries);
        if (parts is not [_, { Length: > 0 }])
            throw words.Problem("decide needs a node and a value: decide a blue");
        return new Command.Decide(Voter(parts[0]), Value.FromUtf8(parts[1]));
    }

    private Command.Change ParseChange(string rest)
    {
        if (Vocabulary.Words(rest) is not [var node, "to", .. { Length: > 0 } names])
            throw words.Problem("change needs the node that hears of the change, and the new voters: change d to b c d");
        var voters = names.Select(words.Node).Order().ToList();
        var known = configurations.Find(one => one.Voters.Select(voter => voter.Id).SequenceEqual(voters));
        if (known is null)
        {
            var learners = configuration.Everyone.Except(voters).Select(id => new Member(id, default));
            known = new Configuration((uint)configurations.Count + 1, voters.Select(id => new Member(id, default)), learners);
            configurations.Add(known);
        }
        return new Command.Change(words.Node(node), known);
    }

    private NodeId Voter(string name)
    {
        var node = words.Node(name);
        if (configurations.TrueForAll(one => one.IndexOfVoter(node) < 0))
            throw words.Problem($"{node} is not a voter. The voters: {string.Join(", ", configuration.Voters.Select(voter => voter.Id))}");
        return node;
    }
}
