using Microsoft.Extensions.Configuration;

namespace Paxos.Hosting;

/// <summary>The settings and the arrays of one register, by their whole paths.</summary>
/// <param name="Root">The path of the register below the section.</param>
internal sealed record ConfiguredRegister(string Key, ulong Version, string Root, (string Path, string? Value)[] Settings, string[] Arrays);

/// <summary>The merged settings of the registers of one prefix, at one revision. They never change.</summary>
internal sealed class RegisterRevision : ConfigurationProvider
{
    public static readonly RegisterRevision None = new([]);

    private readonly ConfiguredRegister[] registers;
    private readonly Dictionary<string, string> owners;
    private readonly HashSet<string> arrays = new(StringComparer.OrdinalIgnoreCase);

    /// <param name="registers">Each register overrides the later ones.</param>
    public RegisterRevision(ConfiguredRegister[] registers)
    {
        (this.registers, owners) = (registers, new(registers.Length, StringComparer.OrdinalIgnoreCase));
        Data = new Dictionary<string, string?>(registers.Length, StringComparer.OrdinalIgnoreCase);
        foreach (var register in registers)
        {
            foreach (var (path, value) in register.Settings)
            {
                if (!IsInArray(path) && owners.TryAdd(path, register.Key))
                    Data[path] = value;
            }
            foreach (var path in register.Arrays)
                arrays.Add(path);
        }
    }

    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath) =>
        base.GetChildKeys(IsInArray(parentPath) ? [] : earlierKeys, parentPath);

    /// <summary>Returns the key of the register that has set the path.</summary>
    public string OwnerOf(string path) => owners[path];

    public ulong? VersionOf(string key) => Array.Find(registers, register => register.Key == key)?.Version;

    /// <summary>Returns true if the path is an array of a register, or lies below one.</summary>
    public bool IsInArray(ReadOnlySpan<char> path)
    {
        for (; arrays.Count > 0 && !path.IsEmpty; path = path[..Math.Max(path.LastIndexOf(':'), 0)])
        {
            if (arrays.GetAlternateLookup<ReadOnlySpan<char>>().Contains(path))
                return true;
        }
        return false;
    }

    public RegisterRevision Without(Predicate<string> isOmitted) => new(Array.FindAll(registers, register => !isOmitted(register.Key)));

    public bool HasValuesOf(RegisterRevision other) => Data.Count == other.Data.Count && arrays.SetEquals(other.arrays)
        && Data.All(setting => other.TryGet(setting.Key, out var value) && value == setting.Value);
}
