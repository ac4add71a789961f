using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;

namespace Paxos.Hosting.AppConfiguration;

/// <summary>Remembers what an app has read before the load, and finds the registers that came too late for it.</summary>
/// <remarks>If a callback of a reload reads a path again, its reader follows the changes, and the path is forgotten.</remarks>
internal sealed class EarlyReads
{
    private const int MaxReads = 10_000;

    private readonly ConcurrentDictionary<(RegisterConfiguration Source, string Path, bool IsListing), Read> reads = new();

    [field: ThreadStatic]
    public static bool IsReloading { get; set; }

    public void OnValue(RegisterConfiguration source, string path, string? value) => Add(source, new(path, value, Children: null));

    public void OnListing(RegisterConfiguration source, string path, IEnumerable<string> children) =>
        Add(source, new(path, Value: null, children.ToHashSet(StringComparer.OrdinalIgnoreCase)));

    public void OnLaterRead(RegisterConfiguration source, string path, bool isListing)
    {
        if (IsReloading)
            reads.TryRemove((source, path.ToUpperInvariant(), isListing), out _);
    }

    /// <summary>Returns a path at which the register differs from what the app has read, or null.</summary>
    public string? MissedPath(ConfiguredRegister register, SettingTree tree)
    {
        var root = register.Id.Path;
        foreach (var (key, read) in reads)
        {
            if (key.Source == register.Id.Source && MissedPath(read, register, root, tree) is { } path)
                return SpelledAsIn(register, path);
        }
        return null;
    }

    // An operator searches the register for the name.
    private static string SpelledAsIn(ConfiguredRegister register, string path)
    {
        List<string> segments = [.. PathSet.Segments(register.Id.Path)];
        var setting = register.Setting;
        foreach (var segment in PathSet.Segments(path).Skip(segments.Count))
        {
            segments.Add(setting?.Children?.Keys.FirstOrDefault(key => key.Equals(segment, StringComparison.OrdinalIgnoreCase)) ?? segment);
            setting = setting?.Children?.GetValueOrDefault(segment);
        }
        return ConfigurationPath.Combine(segments);
    }

    private static string? MissedPath(Read read, ConfiguredRegister register, string root, SettingTree tree)
    {
        if (!PathSet.IsWithin(read.Path, root))
        {
            var isUnlisted = read.Children is not null && PathSet.IsWithin(root, read.Path)
                && !read.Children.Contains(PathSet.Segments(root)[PathSet.Segments(read.Path).Length]);
            return isUnlisted ? root : null;
        }
        var place = tree.Find(read.Path);
        if (read.Children is null)
            return (place.Top?.Register ?? place.Replacer) == register && !AreSame(place.Top?.Setting.Value, read.Value) ? read.Path : null;
        var own = place.Layers.FirstOrDefault(layer => layer.Register == register).Setting?.Children?.Keys ?? Enumerable.Empty<string>();
        var child = own.FirstOrDefault(key => !read.Children.Contains(key))
            ?? read.Children.FirstOrDefault(key => place.Replacer == register && !place.HasChild(key));
        return child is null ? null : ConfigurationPath.Combine(read.Path, child).TrimStart(':');
    }

    // A JSON file has True for true.
    private static bool AreSame(string? a, string? b) => a == b || (bool.TryParse(a, out var x) && bool.TryParse(b, out var y) && x == y);

    private void Add(RegisterConfiguration source, Read read)
    {
        if (reads.Count < MaxReads)
            reads.TryAdd((source, read.Path.ToUpperInvariant(), read.Children is not null), read);
    }

    /// <param name="Children">Null: the app has read the value.</param>
    private sealed record Read(string Path, string? Value, HashSet<string>? Children);
}
