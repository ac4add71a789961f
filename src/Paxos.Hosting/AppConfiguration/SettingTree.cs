using System.Collections.Immutable;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>The registers of one source by their paths. It is immutable, and a change copies only the nodes on its path.</summary>
/// <param name="Registers">Those with the path of this node, in descending order of their keys.</param>
internal sealed record SettingTree(ImmutableArray<ConfiguredRegister> Registers, ImmutableDictionary<string, SettingTree> Children)
{
    public static readonly SettingTree Empty = new([], ImmutableDictionary.Create<string, SettingTree>(StringComparer.OrdinalIgnoreCase));

    /// <param name="register">Null removes it.</param>
    public SettingTree With(RegisterId id, ConfiguredRegister? register) => With(PathSet.Segments(id.Path), id, register);

    public ConfiguredRegister? RegisterOf(RegisterId id)
    {
        var node = this;
        foreach (var segment in PathSet.Segments(id.Path))
            node = node.Children.GetValueOrDefault(segment, Empty);
        return node.Registers.FirstOrDefault(register => register.Id == id);
    }

    /// <summary>Merges what the registers have at a path. The deeper key wins, and then the last one in ordinal order.</summary>
    public SettingPlace Find(string path)
    {
        var place = new SettingPlace(this);
        foreach (var segment in PathSet.Segments(path))
            place.Descend(segment);
        return place;
    }

    private SettingTree With(ReadOnlySpan<string> path, RegisterId id, ConfiguredRegister? register)
    {
        if (path is [var first, .. var rest])
        {
            var child = Children.GetValueOrDefault(first, Empty).With(rest, id, register);
            var isEmpty = child is { Registers: [], Children.IsEmpty: true };
            return this with { Children = isEmpty ? Children.Remove(first) : Children.SetItem(first, child) };
        }
        var others = Registers.RemoveAll(each => each.Id == id);
        var all = register is null ? others : others.Add(register).Sort((a, b) => string.CompareOrdinal(b.Id.Key, a.Id.Key));
        return this with { Registers = all };
    }
}

/// <summary>What one register has at a path.</summary>
internal readonly record struct SettingLayer(ConfiguredRegister Register, Setting Setting)
{
    /// <summary>True for a single value that cannot stand for an object. As an item of an array, <c>null</c> can.</summary>
    public bool IsSingle => Setting.Children is null && (Setting.Value is not null || Setting == Register.Setting);
}

/// <summary>What all registers of a source have at one path.</summary>
internal sealed class SettingPlace
{
    private readonly List<SettingLayer> layers = [];

    public SettingPlace(SettingTree root) => Enter(root);

    public SettingTree Node { get; private set; } = SettingTree.Empty;

    /// <summary>In the order of precedence.</summary>
    public IReadOnlyList<SettingLayer> Layers => layers;

    public SettingLayer? Top => layers is [var top, ..] ? top : null;

    /// <summary>The register whose array or single value hides what earlier sources have below this path, or null.</summary>
    public ConfiguredRegister? Replacer { get; private set; }

    /// <summary>A single value above this path, or an array that the path enters by a name.</summary>
    public SettingLayer? Misfit { get; private set; }

    public bool Exists => layers.Count > 0 || !Node.Children.IsEmpty;

    /// <summary>The keys may repeat.</summary>
    public IEnumerable<string> ChildKeys =>
        Node.Children.Keys.Concat(layers.SelectMany(layer => layer.Setting.Children?.Keys ?? Enumerable.Empty<string>()));

    public bool HasChild(string key) =>
        Node.Children.ContainsKey(key) || layers.Exists(layer => layer.Setting.Children?.ContainsKey(key) == true);

    public void Descend(string segment)
    {
        if (Top is { } top && (top.IsSingle || (top.Setting.IsArray && !segment.All(char.IsAsciiDigit))))
            Misfit = top;
        for (var index = layers.Count - 1; index >= 0; index--)
        {
            if (layers[index].Setting.Children?.GetValueOrDefault(segment) is { } child)
                layers[index] = layers[index] with { Setting = child };
            else
                layers.RemoveAt(index);
        }
        Enter(Node.Children.GetValueOrDefault(segment, SettingTree.Empty));
    }

    private void Enter(SettingTree node)
    {
        Node = node;
        for (var index = 0; index < node.Registers.Length; index++)
            layers.Insert(index, new(node.Registers[index], node.Registers[index].Setting));
        if (layers.FindIndex(layer => layer.Setting.Replaces) is >= 0 and var last)
        {
            Replacer = layers[last].Register;
            layers.RemoveRange(last + 1, layers.Count - last - 1);
        }
    }
}
