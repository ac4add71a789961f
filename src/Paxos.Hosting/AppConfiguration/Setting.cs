namespace Paxos.Hosting.AppConfiguration;

/// <summary>The value of a register, or a part of its document. Only the codec changes it.</summary>
internal sealed class Setting
{
    /// <summary>True for a single value, and for a document without children.</summary>
    public bool HasValue { get; set; }

    public string? Value { get; set; }

    public bool IsArray { get; set; }

    /// <summary>Null for a single value.</summary>
    public Dictionary<string, Setting>? Children { get; set; }

    /// <summary>True if it hides the children that earlier sources, and registers of lower precedence, have at its path.</summary>
    public bool Replaces => IsArray || (Children is null && !string.IsNullOrWhiteSpace(Value));

    public bool IsSameAs(Setting? other) => other is not null
        && (HasValue, Value, IsArray, Children?.Count) == (other.HasValue, other.Value, other.IsArray, other.Children?.Count)
        && (Children ?? []).All(child => child.Value.IsSameAs(other.Children!.GetValueOrDefault(child.Key)));
}

/// <summary>Names a register of one source.</summary>
internal readonly record struct RegisterId(RegisterConfiguration Source, string Key)
{
    /// <summary>The path of the register in the app's configuration.</summary>
    public string Path => Source.PathOf(Key);
}

/// <param name="Bytes">Its share of the budget.</param>
internal sealed record ConfiguredRegister(RegisterId Id, Setting Setting, long Bytes);
