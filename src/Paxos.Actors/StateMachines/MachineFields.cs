using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Paxos.Actors.Registers;

namespace Paxos.Actors.StateMachines;

/// <summary>The fields that a machine has beside its <c>State</c>. Tells which of them hold state, and puts their values back.</summary>
internal sealed class MachineFields
{
#pragma warning disable RS0030 // The private fields of an app's machine may hold state outside its snapshots.
    private const BindingFlags Statics = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
#pragma warning restore RS0030

    private static readonly ConditionalWeakTable<Type, MachineFields> Known = [];

    private readonly FieldInfo[] assignable;
    private readonly (FieldInfo Field, bool IsAssigned)[] unsaved;

    private MachineFields(Type machine)
    {
        FieldInfo[] fields = [.. Mutability.FieldsOf(machine)];
        assignable = [.. fields.Where(field => !field.IsInitOnly)];
        var applying = MachineCode.OfChanges(machine);
        var restoring = new MachineCode(machine, "Restore");
        var hashing = new MachineCode(machine, $"get_{nameof(IHashedMachine.StateHash)}");
        RestoresMutableData = fields.Any(field => restoring.Uses(field) && applying.ChangesContentOf(field)
            && !field.FieldType.IsValueType && !IsInjected(field) && !IsIgnored(field));
        // Such a machine may save its fields in ways that its code does not show.
        var hasOwnSnapshots = machine.GetMethod("Restore", [typeof(Stream)]) is { } restore && Mutability.IsOfApp(restore.DeclaringType!)
            && !restoring.Uses(typeof(StateMachine<,,>).GetMethod("Restore")!);
        unsaved = hasOwnSnapshots ? [] :
        [
            .. from field in fields.Concat(Mutability.ClassesOf(machine).SelectMany(type => type.GetFields(Statics)))
               where applying.Assigns(field) || (applying.ChangesContentOf(field) && !applying.IsLookupTable(field))
               where !restoring.Uses(field) && !IsHash(field) && !IsIgnored(field)
               select (field, applying.Assigns(field)),
        ];

        // A node compares the hash after each restore, and reports a difference.
        bool IsHash(FieldInfo field) => hashing.Assigns(field) || (hashing.Uses(field)
            && (field.FieldType == typeof(ulong) || field.Name.Contains("hash", StringComparison.OrdinalIgnoreCase)));
    }

    /// <summary>True if the machine's <c>Restore</c> fills an object that commands change in place, and that is no cache.</summary>
    public bool RestoresMutableData { get; }

    /// <summary>The number of values that <see cref="Save"/> stores.</summary>
    public int Count => assignable.Length;

    public static MachineFields Of(Type machine) => Known.GetValue(machine, static type => new MachineFields(type));

    /// <summary>Returns the members that commands change, although no snapshot has them.</summary>
    /// <param name="create">Creates another machine. An object that both have is a service of the app, and no state.</param>
    public IEnumerable<string> OutsideSnapshots(object machine, Func<object> create) =>
        from each in unsaved
        where each.IsAssigned || !IsService(each.Field, machine, create)
        select StateMember.SourceName(each.Field);

    public void Save(object machine, object?[] values)
    {
        for (var i = 0; i < assignable.Length; i++)
            values[i] = assignable[i].GetValue(machine);
    }

    public void PutBack(object machine, object?[] values)
    {
        for (var i = 0; i < assignable.Length; i++)
            assignable[i].SetValue(machine, values[i]);
    }

    private static bool IsService(FieldInfo field, object machine, Func<object> create) => field.IsStatic
        ? !IsCollection(field)
        : IsInjected(field) || (field.GetValue(machine) is { } own && create() is var other && other.GetType() == machine.GetType()
            && ReferenceEquals(own, field.GetValue(other)));

    private static bool IsInjected(FieldInfo field) => !IsCollection(field) && (field.FieldType.IsInterface
        || field.DeclaringType!.GetConstructors(StateMember.Declared)
            .Any(constructor => constructor.GetParameters().Any(parameter => parameter.ParameterType == field.FieldType)));

    private static bool IsCollection(FieldInfo field) => field.FieldType.IsArray || Mutability.IsCollection(field.FieldType);

    private static bool IsIgnored(FieldInfo field) => field.IsDefined(typeof(JsonIgnoreAttribute))
        || field.DeclaringType!.GetProperty(StateMember.SourceName(field), StateMember.Declared | Statics)
            ?.IsDefined(typeof(JsonIgnoreAttribute)) == true;
}
