using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Paxos.Actors.Json;

namespace Paxos.Actors.StateMachines;

/// <summary>Tells whether log rules 13 undo a call that has thrown. They infer that from the types and the IL of the machine.</summary>
/// <remarks>No answer of this folder may ever change, because logs and backups hold such entries.</remarks>
internal sealed class InferredUndo
{
    private static readonly ConditionalWeakTable<Type, InferredUndo> Known = [];

    private readonly bool changesInPlace;

    // The machine's Restore fills an object that commands change in place, and that is no cache.
    private readonly bool restoresMutableData;

    private InferredUndo(Type machine, Type state)
    {
        var (applying, restoring) = (MachineCode.OfChanges(machine), new MachineCode(machine, "Restore"));
        changesInPlace = Mutability.Holds(state);
        restoresMutableData = Mutability.FieldsOf(machine).Any(field => restoring.Uses(field) && applying.ChangesContentOf(field)
            && !field.FieldType.IsValueType && !IsInjected(field) && !IsIgnored(field));
    }

    /// <param name="before">The state before the call. If the call has replaced it, it is put back whatever its type is.</param>
    public static bool Applies<TState>(Type machine, TState before, TState after)
    {
        var undo = Known.GetValue(machine, static type => new InferredUndo(type, typeof(TState)));
        var isReplaced = typeof(TState).IsValueType ? !Equals(before, after) : !ReferenceEquals(before, after);
        return !undo.restoresMutableData && (isReplaced || !undo.changesInPlace);
    }

    private static bool IsInjected(FieldInfo field) => !IsCollection(field) && (field.FieldType.IsInterface
        || field.DeclaringType!.GetConstructors(StateMember.Declared)
            .Any(constructor => constructor.GetParameters().Any(parameter => parameter.ParameterType == field.FieldType)));

    private static bool IsCollection(FieldInfo field) => field.FieldType.IsArray || Mutability.IsCollection(field.FieldType);

    private static bool IsIgnored(FieldInfo field) => field.IsDefined(typeof(JsonIgnoreAttribute))
        || field.DeclaringType!.GetProperty(StateMember.SourceName(field), StateMember.Declared | BindingFlags.Static)
            ?.IsDefined(typeof(JsonIgnoreAttribute)) == true;
}
