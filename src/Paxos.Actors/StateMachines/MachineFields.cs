using System.Reflection;
using System.Runtime.CompilerServices;
using Paxos.Actors.Json;

namespace Paxos.Actors.StateMachines;

/// <summary>The fields that a machine has beside its <c>State</c>. Checks their declarations, and puts their values back.</summary>
/// <remarks>
/// Invariant: a machine that passes the check either has <see cref="NoUndoAttribute"/>, or gets an exact undo from its earlier values.
/// </remarks>
internal sealed class MachineFields
{
    private static readonly ConditionalWeakTable<Type, MachineFields> Known = [];

    private static readonly string[] Services =
    [
        "Akka.Event.ILoggingAdapter", "Microsoft.Extensions.Logging.ILogger", "Microsoft.Extensions.Logging.ILoggerFactory",
        "Serilog.ILogger", "NLog.ILogger", "log4net.ILog",
    ];

    private readonly Type machine;
    private readonly FieldInfo[] all;
    private readonly FieldInfo[] assignable;
    private readonly Lazy<string[]> problems;

    private MachineFields(Type machine)
    {
        this.machine = machine;
        var owner = machine;
        List<FieldInfo> fields = [];
        for (; !IsBaseClass(owner); owner = owner.BaseType!)
            fields.AddRange(owner.GetFields(StateMember.Declared | BindingFlags.Static));
        all = [.. fields];
        assignable = [.. all.Where(field => field is { IsStatic: false, IsInitOnly: false })];
        IsUndone = !machine.IsDefined(typeof(NoUndoAttribute), inherit: true);
        problems = new(() => [.. FindProblems(state: owner.GenericTypeArguments[0])]);
    }

    /// <summary>False if the machine declares that it is never undone.</summary>
    public bool IsUndone { get; }

    /// <summary>Why an undo or a restart would lose data of the machine, with the remedies.</summary>
    public IReadOnlyList<string> Problems => problems.Value;

    /// <summary>The number of values that <see cref="Save"/> stores.</summary>
    public int Count => assignable.Length;

    public static MachineFields Of(Type machine) => Known.GetValue(machine, static type => new MachineFields(type));

    public void Save(object instance, object?[] values)
    {
        for (var i = 0; i < assignable.Length; i++)
            values[i] = assignable[i].GetValue(instance);
    }

    public void PutBack(object instance, object?[] values)
    {
        for (var i = 0; i < assignable.Length; i++)
            assignable[i].SetValue(instance, values[i]);
    }

    private static bool IsBaseClass(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(StateMachine<,,>);

    private static bool NeedsNoMark(Type type) => type.GetInterfaces().Append(type).Any(each => Services.Contains(each.FullName));

    private static List<(string Path, string Reason)> MutableParts(FieldInfo field) =>
        Immutability.MutableParts(field.FieldType, Immutability.NameOf(field));

    private static string NoUndo(IEnumerable<(string Path, string Reason)> parts) =>
        $"A command that throws cannot be undone, because {string.Join(", and ", parts.Select(each => $"'{each.Path}' {each.Reason}"))}. ";

    private IEnumerable<string> FindProblems(Type state)
    {
        var declare = $"put [NoUndo] on {Remedy.NameOf(machine)}, and let each command throw before it changes anything.";
        if (IsUndone && Immutability.MutableParts(state, "State") is [_, ..] inState)
            yield return $"{NoUndo(inState)}Use records and immutable collections. Or, also if the machine has data already, {declare}";
        FieldInfo[] data = [.. all.Where(field => !Immutability.IsMarked(field) && !NeedsNoMark(field.FieldType))];
        FieldInfo[] mutable = IsUndone ? Array.FindAll(data, field => MutableParts(field) is not []) : [];
        if (mutable is not [])
        {
            // The parts of a service are not the app's concern, so one of each field is enough.
            yield return NoUndo(mutable.Select(field => MutableParts(field)[0]))
                + "Mark a service, a cache or a constant table with [NotState], but only if it cannot make the replicas differ: instead of "
                + "a clock, use context.TimeMs or context.WallMs, and send options as a command. Move other data into State, with "
                + $"immutable types. If Restore fills the member, you can instead {declare}";
        }
        if (OutsideSnapshots(data).Except(mutable).Select(Immutability.NameOf).ToList() is [_, ..] lost)
        {
            yield return $"Its snapshots have only State, so a restart loses '{string.Join("', '", lost)}'. Move it into State, or mark it "
                + "with [NotState] if no result depends on it. If it has data already, restart no node before you have read that with a "
                + "query.";
        }
    }

    // The code of a machine can only prevent its start. It decides no result.
    private IEnumerable<FieldInfo> OutsideSnapshots(FieldInfo[] data)
    {
        var restoring = new MachineCode(machine, "Restore");
        // Such a machine may save its fields in ways that its code does not show.
        if (machine.GetMethod("Restore", [typeof(Stream)]) is { } restore && !IsBaseClass(restore.DeclaringType!)
            && !restoring.Uses(typeof(StateMachine<,,>).GetMethod("Restore")!))
        {
            return [];
        }
        var applying = MachineCode.OfChanges(machine);
        // A getter that assigns a field keeps a cache in it.
        var hashing = new MachineCode(machine, $"get_{nameof(IHashedMachine.StateHash)}");
        return data.Where(field => (applying.Assigns(field) || MutableParts(field) is not [])
            && !restoring.Uses(field) && !hashing.Assigns(field));
    }
}
