using System.Collections.Immutable;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>The settings of all sources of an app at one moment. It never changes.</summary>
internal sealed record ConfigurationRevision
{
    /// <summary>Has no registers, and lacks none.</summary>
    public static readonly ConfigurationRevision Empty = new();

    /// <summary>Grows with each change.</summary>
    public long Number { get; private init; }

    /// <summary>The paths whose values are unknown, because their source is not loaded, or their register has had no good value.</summary>
    public PathSet Gaps { get; init; } = new();

    public bool IsComplete => Gaps.Members.Count == 0;

    private ImmutableDictionary<RegisterConfiguration, SettingTree> Trees { get; init; } = [];

    public SettingTree TreeOf(RegisterConfiguration source) => Trees.GetValueOrDefault(source, SettingTree.Empty);

    public ConfiguredRegister? RegisterOf(RegisterId id) => TreeOf(id.Source).RegisterOf(id);

    /// <param name="register">Null removes it.</param>
    public ConfigurationRevision With(RegisterId id, ConfiguredRegister? register) =>
        this with { Number = Number + 1, Trees = Trees.SetItem(id.Source, TreeOf(id.Source).With(id, register)) };
}
