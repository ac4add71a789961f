using Paxos.Actors.Settings;
using Paxos.Actors.Storage;

namespace Paxos.Node.Hosting;

/// <summary>
/// Refuses a start that would separate a node from its votes. Early releases ignore a variable such as <c>Paxos__DataDir</c> if the
/// other settings lead to an existing node, so that node may have run while the variable was set.
/// </summary>
internal static class ExistingNode
{
    /// <param name="settings">The settings that the whole environment leads to.</param>
    /// <param name="read">Returns the settings that an environment leads to, or null if they are invalid.</param>
    /// <exception cref="UsageException">Without such variables, the settings lead to another directory or identity that exists.</exception>
    public static void Check(PaxosSettings settings, EnvironmentSettings environment, Func<EnvironmentSettings, PaxosSettings?> read)
    {
        var risky = environment.Variables.Where(variable => !variable.Name.IsStandard && Identifies(variable.Name.Setting)).ToList();
        if (risky.Count == 0 || read(environment with { Variables = [.. environment.Variables.Except(risky)] }) is not { } without)
            return;
        var directory = DirectoryOf(without);
        var staysThere = DirectoryOf(settings) == directory && IsOf(directory, settings);
        if (staysThere || !DataPath.HoldsNode(directory) || !IsOf(directory, without))
            return;
        var names = string.Join(" and ", risky.Select(variable => variable.Name.Name));
        throw new UsageException(
            $"{directory} holds the node '{without.Node}', and {names} would start another node or directory instead. To start that "
            + $"node, remove {names}. If you mean the other one, write "
            + $"{string.Join(" and ", risky.Select(variable => VariableName.Of(variable.Name.Setting)))} instead.");
    }

    private static string DirectoryOf(PaxosSettings settings) =>
        Path.TrimEndingDirectorySeparator(Path.GetFullPath(settings.DataDirectory));

    private static bool Identifies(string setting) =>
        setting is "paxos.data-dir" or "paxos.node" or "paxos.cluster" || setting.StartsWith(SettingNames.Members, StringComparison.Ordinal);

    private static bool IsOf(string directory, PaxosSettings settings)
    {
        try
        {
            return IdentityFile.Decode(File.ReadAllBytes(Path.Combine(directory, DataPath.IdentityName))) is not var (identity, _)
                || (identity.Cluster == settings.Cluster && identity.Node == settings.Node);
        }
        // A directory that cannot be read may hold this node.
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }
}
