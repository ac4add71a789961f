namespace Paxos.Hosting.AppConfiguration;

/// <summary>Reports the good registers that do not have the effect that their author expects.</summary>
internal sealed class IneffectiveRegisters(EarlyReads earlyReads, ConfigurationProblems problems)
{
    // Microsoft.FeatureManagement prefers a flag in the second section to one in the first, whatever their sources.
    private const string Features = "FeatureManagement";
    private const string PreferredFeatures = "feature_management:feature_flags";

    /// <summary>Looks at the registers that have changed. The app's callbacks must have run.</summary>
    public void Report(IEnumerable<RegisterId> changed, ConfigurationRevision revision)
    {
        List<string>? preferred = null;
        foreach (var id in changed)
        {
            var (tree, path) = (revision.TreeOf(id.Source), id.Path);
            var register = tree.RegisterOf(id);
            problems.Set(id, ProblemKind.Ineffective, register is null ? null : WhyLate(register, tree) ?? WhyNoFeature(register, tree));
            var isReserved = register is not null && (RegisterConfiguration.IsReserved(path)
                || (path.Length == 0 && register.Setting.Children!.ContainsKey(RegisterConfiguration.Reserved)));
            problems.Set(id, ProblemKind.Overridden, isReserved ? $"The register '{id.Key}' cannot set the section Paxos." : null);
            problems.Set((id.Source, path.ToUpperInvariant()), ProblemKind.Overridden, tree.Find(path).Node.Registers is [var a, var b, ..]
                ? $"The register '{a.Id.Key}' overrides '{b.Id.Key}', because both have the same path."
                : null);
        }

        string? WhyNoFeature(ConfiguredRegister register, SettingTree tree)
        {
            if (!PathSet.IsWithin(Features, register.Id.Source.Section))
                return null;
            preferred ??= [.. register.Id.Source.Whole?.GetSection(PreferredFeatures).GetChildren().Select(flag => flag["id"] ?? "") ?? []];
            var name = preferred.Find(flag => PathSet.IsWithin(register.Id.Path, $"{Features}:{flag}")
                || tree.Find($"{Features}:{flag}").Top?.Register == register);
            return name is null
                ? null
                : $"The register '{register.Id.Key}' does not change the feature '{name}', because {PreferredFeatures} defines it too. "
                    + $"Move that definition to the section {Features}.";
        }
    }

    private string? WhyLate(ConfiguredRegister register, SettingTree tree) => earlyReads.MissedPath(register, tree) is { } path
        ? $"The register '{register.Id.Key}' comes too late for '{path}'. The app has read that setting before the registers were loaded, "
            + "and does not read it again. Read it in a service, or set it in another source."
        : null;
}
