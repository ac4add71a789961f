namespace Paxos.Actors.Registers.Json;

/// <summary>A property that is stored with its name in another case, and with a value that its type cannot read.</summary>
/// <param name="Name">The name in the type <paramref name="Owner"/>.</param>
/// <param name="Path">The place in the stored text, such as "$[2].price".</param>
internal readonly record struct UnreadableProperty(Type Owner, string Name, string Path);
