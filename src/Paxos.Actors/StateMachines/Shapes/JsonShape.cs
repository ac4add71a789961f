namespace Paxos.Actors.StateMachines;

/// <summary>
/// The names and the enum numbers in the JSON of one type. A shape is a list of these, in which the first is the root. They refer to each
/// other by their positions, because types may be recursive, and the names of classes must not matter.
/// </summary>
internal sealed class JsonShape
{
    /// <summary>True if the content is unknown, for example because the app has a converter for it.</summary>
    public bool IsOpaque { get; set; }

    /// <summary>The properties that decoding sets, by their names in JSON.</summary>
    public Dictionary<string, int>? Properties { get; set; }

    /// <summary>The properties that are written, but not read. In a record, also those of earlier releases.</summary>
    public List<string>? Computed { get; set; }

    /// <summary>True if decoding keeps unknown properties.</summary>
    public bool HasExtensionData { get; set; }

    /// <summary>The name of the property that selects one of the <see cref="Subtypes"/>.</summary>
    public string? Discriminator { get; set; }

    public Dictionary<string, int>? Subtypes { get; set; }

    /// <summary>The items of a collection, or the values of a dictionary.</summary>
    public int? Items { get; set; }

    public int? Keys { get; set; }

    /// <summary>The members of an enum with their numbers. A member that is written as its name has none.</summary>
    public Dictionary<string, decimal?>? Members { get; set; }

    public bool IsFlags { get; set; }
}
