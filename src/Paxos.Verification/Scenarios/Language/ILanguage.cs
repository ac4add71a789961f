namespace Paxos.TestKit.Scenarios;

internal interface ILanguage
{
    /// <exception cref="ScenarioException">The command is unknown or incomplete.</exception>
    Command Parse(string verb, string rest);
}
