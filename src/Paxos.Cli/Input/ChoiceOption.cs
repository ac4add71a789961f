using System.CommandLine;
using Paxos.Actors.Settings;

namespace Paxos.Cli.Input;

/// <summary>An option whose value is one of a few words, in any letter case.</summary>
internal sealed class ChoiceOption : Option<string?>
{
    /// <param name="noun">Names the kind of value in the error message, such as "protocol".</param>
    public ChoiceOption(string name, string noun, string description, params IReadOnlyList<string> choices)
        : base(name)
    {
        Description = description;
        HelpName = "NAME";
        Choices = choices;
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            var found = choices.FirstOrDefault(choice => choice.Equals(text.Trim().Replace('_', '-'), StringComparison.OrdinalIgnoreCase));
            var all = choices.Count == 2 ? string.Join(" or ", choices) : $"one of {string.Join(", ", choices)}";
            if (found is null)
                result.AddError($"{name}: there is no {noun} '{text}'. Use {all}.{Spelling.Hint(text, choices)}");
            return found;
        };
    }

    public IReadOnlyList<string> Choices { get; }
}
