using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Registers.Json;

/// <summary>Finds a property that JSON knows but never sets, such as a list without a setter. Its stored value is skipped unseen.</summary>
internal sealed class UnsetCheck(JsonSerializerOptions options)
{
    private readonly HashSet<Type> seen = [];

    /// <summary>Returns the first such property with its remedy, or null.</summary>
    public string? Problem(Type type) => Problem(type, Remedy.NameOf(type));

    private string? Problem(Type declared, string path)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        if (!seen.Add(type) || InfoOf(type) is not { } info)
            return null;
        if (info.ElementType is { } element && info.Kind != JsonTypeInfoKind.Object)
            return Problem(element, $"{path}[…]");
        var members = info.Kind == JsonTypeInfoKind.Object ? StateMember.Of(info) : [];
        return members.Where(member => member.Json is { IsExtensionData: false, CustomConverter: null })
            .Select(member => Problem(member, info, $"{path}.{member.Name}"))
            .FirstOrDefault(problem => problem is not null);
    }

    private string? Problem(StateMember member, JsonTypeInfo owner, string path) =>
        member.IsRead ? Problem(member.Type, path)
        : member.IsStored && TypeCheck.IsLost(member, owner) ? Remedy.Of(member, path)
        : null;

    // JSON does not support every type of a member. That matters only if a value has this member, and then decoding fails.
    private JsonTypeInfo? InfoOf(Type type)
    {
        try
        {
            return options.GetTypeInfo(type);
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }
}
