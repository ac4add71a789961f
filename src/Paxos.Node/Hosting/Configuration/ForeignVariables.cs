using System.Collections;
using Paxos.Actors.Settings;

namespace Paxos.Node.Hosting;

/// <summary>
/// Finds the variables that look like a node's settings, but that a node refuses. The options of an app have such names, and an operator
/// runs the CLI in the app's container.
/// </summary>
internal static class ForeignVariables
{
    // 'paxos up' chooses the members itself.
    private static readonly string[] OfMembership =
        ["join", "auto-join", "founders", "discovery", "cluster-role", "address", "single-node"];

    /// <summary>Returns their names, and warns of them, because a misspelled setting looks the same.</summary>
    /// <param name="isForUp">True: the settings with which a node finds other members count too.</param>
    public static List<string> In(IDictionary variables, Action<string> warn, bool isForUp = false)
    {
        List<string> foreign =
            [.. variables.Keys.Cast<string>().Where(name => IsForeign(name, $"{variables[name]}", isForUp)).Order(StringComparer.Ordinal)];
        if (foreign.Count > 0)
            warn($"these variables are ignored, because they are no settings for this command: {string.Join(", ", foreign)}");
        return foreign;
    }

    private static bool IsForeign(string name, string value, bool isForUp)
    {
        if (VariableName.Words(name.ToLowerInvariant()) is not ["paxos" or "akka", _, ..])
            return false;
        try
        {
            return EnvironmentSettings.Read(new Hashtable { [name] = value }).Variables is [{ Name: var read }] && read.Setting switch
            {
                SettingNames.Members => false,
                // An app's option has true or false, and the node's setting a list of ports.
                "paxos.insecure" => bool.TryParse(value, out _),
                var setting when isForUp && setting.Split('.') is ["paxos", var key, ..] && OfMembership.Contains(key) => true,
                // An app's option Journal has a value, and the node's setting is a section.
                _ => read.Default?.IsObject() == true,
            };
        }
        catch (UsageException)
        {
            return true;
        }
    }
}
