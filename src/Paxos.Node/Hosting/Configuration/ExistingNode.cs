using Paxos.Actors.Settings;
using Paxos.Actors.Storage;

namespace Paxos.Node.Configuration;

/// <summary>
/// Keeps a node with its data. Older versions ignore variables such as <c>Paxos__DataDir</c>, so a node may have been formed while one was
/// set. In another directory, that node would have forgotten its votes.
/// </summary>
internal static class ExistingNode
{
    /// <summary>Returns the environment without the variables that would separate a node from its data, and with a warning for each.</summary>
    /// <param name="read">Returns the settings that an environment leads to, or null if they are invalid.</param>
    public static EnvironmentSettings Protect(EnvironmentSettings environment, Func<EnvironmentSettings, PaxosSettings?> read)
    {
        var risky = environment.Variables.Where(variable => !variable.Name.IsStandard && Identifies(variable.Name.Setting)).ToList();
        if (risky.Count == 0 || read(Without(environment, risky)) is not { } before || !DataPath.HoldsNode(before.DataDirectory))
            return environment;
        var directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(before.DataDirectory));
        var after = read(environment);
        var moves = after is null || Path.TrimEndingDirectorySeparator(Path.GetFullPath(after.DataDirectory)) != directory;
        if (IsOf(directory, before) && (moves || !IsOf(directory, after!)))
        {
            return Warn(Without(environment, risky), risky, name =>
                $"The variable {name.Name} is ignored, because {directory} holds the node '{before.Node}', which was formed without it. "
                + $"Remove the variable. If you want it to apply, rename it to {VariableName.Of(name.Setting)}.");
        }
        if (after is null || (!moves && after.Members.Values.SequenceEqual(before.Members.Values)))
            return environment;
        return Warn(environment, risky, name =>
            $"The variable {name.Name} overrides {name.Setting}, and {directory} holds a node that may have run without it. "
            + $"If the override is intended, rename the variable to {VariableName.Of(name.Setting)}.");
    }

    private static bool Identifies(string setting) =>
        setting is "paxos.data-dir" or "paxos.node" or "paxos.cluster" || setting.StartsWith(SettingNames.Members, StringComparison.Ordinal);

    private static bool IsOf(string directory, PaxosSettings settings)
    {
        try
        {
            return IdentityFile.Decode(File.ReadAllBytes(Path.Combine(directory, DataPath.IdentityName))) is not var (identity, _)
                || (identity.Cluster == settings.Cluster && identity.Node == settings.Node);
        }
        // The node stays with a directory that it cannot read, and reports the cause when it opens it.
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    private static EnvironmentSettings Without(EnvironmentSettings environment, List<EnvironmentSettings.Variable> variables) =>
        environment with { Variables = [.. environment.Variables.Except(variables)] };

    private static EnvironmentSettings Warn(
        EnvironmentSettings environment, List<EnvironmentSettings.Variable> variables, Func<VariableName, string> warning) =>
        environment with { Warnings = [.. environment.Warnings, .. variables.Select(variable => warning(variable.Name))] };
}
