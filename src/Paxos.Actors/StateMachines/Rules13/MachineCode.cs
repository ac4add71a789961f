using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace Paxos.Actors.StateMachines;

/// <summary>Reads IL to find the fields that some methods of a machine use and change, with the methods that they call.</summary>
/// <remarks>
/// It follows no delegate in a field, no interface of another object, and no reflection. Its answers depend on the compiler, so only
/// <see cref="InferredUndo"/> may let them decide a result.
/// </remarks>
internal sealed class MachineCode
{
#pragma warning disable RS0030 // Apply may change state in the private methods of an app's machine.
    private const BindingFlags Methods = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
#pragma warning restore RS0030

    private static readonly Dictionary<short, OpCode> Codes = typeof(OpCodes).GetFields()
        .Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value);

    private static readonly string[] Mutators =
    [
        "Add", "Append", "Clear", "Dequeue", "Enqueue", "ExceptWith", "GetOrAdd", "GetValueRef", "Insert", "IntersectWith", "Next", "Pop",
        "Push", "Remove", "set_", "Shuffle", "SymmetricExceptWith", "TryAdd", "TryDequeue", "TryPop", "TryRemove", "TryTake", "TryUpdate",
        "UnionWith",
    ];

    private readonly Type[] classes;
    private readonly HashSet<Assembly> assemblies;
    private readonly HashSet<(Module, int)> used = [];
    private readonly HashSet<(Module, int)> assigned = [];
    private readonly HashSet<Type> changed = [];
    private bool changesArrays;

    /// <param name="names">The methods to begin with. Those of explicitly implemented interfaces are included.</param>
    public MachineCode(Type machine, params string[] names)
    {
        classes = [.. Mutability.ClassesOf(machine)];
        assemblies = [.. classes.Concat(Mutability.FieldsOf(machine).Select(field => field.FieldType))
            .Where(Mutability.IsOfApp).Select(type => type.Assembly)];
        foreach (var method in names.SelectMany(Named))
            Follow(method);
    }

    /// <summary>Returns the code that may change the state.</summary>
    public static MachineCode OfChanges(Type machine) =>
        new(machine, "Apply", "OnTime", "OnSessionOpened", "OnSessionClosed", "OnClusterRestored");

    public bool Uses(MemberInfo member) => used.Contains(KeyOf(member));

    public bool Assigns(FieldInfo field) => assigned.Contains(KeyOf(field));

    /// <summary>True if the code uses the field, and changes an object of a type that the field leads to.</summary>
    public bool ChangesContentOf(FieldInfo field) => Uses(field) && Mutability.PartsOf(field.FieldType).Any(Changes);

    private bool Changes(Type part) =>
        part.IsArray ? changesArrays
        : Mutability.IsCollection(part) ? changed.Any(type => type.IsAssignableFrom(part))
        : Mutability.FieldsOf(part).Any(Assigns);

    // Returns the field behind the getter of an automatic property.
    private static FieldInfo? FieldOf(MemberInfo? member) =>
        member is MethodInfo { IsVirtual: false, Name: ['g', 'e', 't', '_', .. var name] }
        && member.IsDefined(typeof(CompilerGeneratedAttribute))
            ? member.DeclaringType!.GetField($"<{name}>k__BackingField", Methods | BindingFlags.Static)
            : null;

    private static (Module, int) KeyOf(MemberInfo member) => (member.Module, member.MetadataToken);

    private IEnumerable<MethodInfo> Named(string name) =>
        classes.SelectMany(type => type.GetMethods(Methods)).Where(method => method.Name.Split('.')[^1] == name);

    private void Follow(MethodInfo method)
    {
        if (!used.Add(KeyOf(method)) || !assemblies.Contains(method.Module.Assembly))
            return;
        var instructions = InstructionsOf(method).ToList();
        // A method that creates an array also stores its first items.
        changesArrays |= instructions.Exists(each => each.Code == OpCodes.Ldelema)
            || (instructions.Exists(each => each.Code.Name!.StartsWith("stelem", StringComparison.Ordinal))
                && !instructions.Exists(each => each.Code == OpCodes.Newarr));
        foreach (var (at, (code, operand)) in instructions.Index())
        {
            if ((operand as FieldInfo ?? FieldOf(operand)) is { } field)
            {
                used.Add(KeyOf(field));
                var isWritten = code == OpCodes.Stfld || code == OpCodes.Stsfld
                    || ((code == OpCodes.Ldflda || code == OpCodes.Ldsflda) && OperandUse.Writes(instructions, at));
                if (isWritten && !field.IsInitOnly)
                    assigned.Add(KeyOf(field));
            }
            else if (operand is MethodInfo callee)
            {
                Note(callee);
            }
        }
        // The body of an iterator is in a class of its own.
        if (method.GetCustomAttribute<StateMachineAttribute>()?.StateMachineType.GetMethod("MoveNext", Methods) is { } body)
            Follow(body);
    }

    private void Note(MethodInfo callee)
    {
        var target = callee.IsStatic ? callee.GetParameters().FirstOrDefault()?.ParameterType : callee.DeclaringType;
        if (target is not null && Mutability.IsCollection(target)
            && Mutators.Any(name => callee.Name.StartsWith(name, StringComparison.Ordinal)))
        {
            changed.Add(target);
        }
        changesArrays |= callee is { DeclaringType.IsArray: true, Name: "Set" or "Address" };
        if (callee.DeclaringType is not { IsArray: false } owner)
            return;
        Follow(callee);
        if (callee.IsVirtual && classes.Any(owner.IsAssignableFrom))
        {
            foreach (var overriding in Named(callee.Name))
                Follow(overriding);
        }
    }

    private static IEnumerable<(OpCode Code, MemberInfo? Operand)> InstructionsOf(MethodInfo method)
    {
        var il = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        for (var at = 0; at < il.Length;)
        {
            var code = Codes[il[at] == OpCodes.Prefix1.Value ? (short)(il[at] << 8 | il[at + 1]) : il[at]];
            at += code.Size;
            var hasMember = code.OperandType is OperandType.InlineField or OperandType.InlineMethod;
            yield return (code, hasMember ? Resolve(method, BitConverter.ToInt32(il, at)) : null);
            at += code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + 4 * BitConverter.ToInt32(il, at),
                _ => 4,
            };
        }
    }

    private static MemberInfo? Resolve(MethodInfo method, int token)
    {
        try
        {
            return method.Module.ResolveMember(token, method.DeclaringType!.GetGenericArguments(), method.GetGenericArguments());
        }
        // Code that never runs may refer to an assembly that is not deployed.
        catch (Exception e) when (e is IOException or TypeLoadException or MissingMemberException or ArgumentException)
        {
            return null;
        }
    }
}
