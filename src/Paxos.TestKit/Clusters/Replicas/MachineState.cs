using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Reflection;
using System.Runtime.InteropServices;
using Paxos.Actors.Json;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.TestKit.Clusters;

/// <summary>The hashes of one replica's state after a slot.</summary>
/// <param name="Machine">Only the app's own hash is comparable between two classes.</param>
/// <param name="Data">Null: the state cannot be read.</param>
/// <param name="Snapshot">Of its bytes in their order, and in any order. Null: it is not needed, or the machine writes none.</param>
/// <param name="Cost">About the number of values that were read.</param>
internal sealed record StatePrint(Type Machine, ulong? OwnHash, DataPrint? Data, (ulong Exact, ulong InAnyOrder)? Snapshot, long Cost)
{
    /// <remarks>
    /// A private field may be a cache, and a snapshot may have a timestamp or list a set in any order. So neither proves a difference
    /// without the other.
    /// </remarks>
    public bool DiffersFrom(StatePrint other)
    {
        if (OwnHash is { } hash && other.OwnHash is { } otherHash && hash != otherHash)
            return true;
        if (Machine != other.Machine || (Data, other.Data) is not ({ } own, { } theirs))
            return false;
        if (own.Public != theirs.Public || (own.Listed is { } listed && theirs.Listed is { } otherListed && listed != otherListed))
            return true;
        return own.Private != theirs.Private && (Snapshot, other.Snapshot) is ({ } bytes, { } others)
            && (own.HasUnordered || theirs.HasUnordered ? bytes.InAnyOrder != others.InAnyOrder : bytes.Exact != others.Exact);
    }
}

/// <summary>Reads the state of a machine: its <c>State</c>, and the fields that both its commands and its <c>Freeze</c> use.</summary>
/// <param name="adapter">Calls <paramref name="machine"/> as a node does.</param>
internal sealed class MachineState(IStateMachine adapter, object machine, HashOrder order)
{
    private const int BytesPerValue = 8;

    private static readonly ConcurrentDictionary<Type, DataField[]> Known = [];

    private readonly DataField[] fields = Known.GetOrAdd(machine.GetType(), FieldsOf);

    /// <summary>Gives the hash collections in the state the order of this replica.</summary>
    public void Reorder()
    {
        foreach (var (field, _) in fields)
            field.SetValue(machine, order.Reorder(field.GetValue(machine)));
    }

    public StatePrint Read()
    {
        var reader = new DataReader();
        var data = Try<DataPrint>(() => reader.Read(machine, fields));
        using var snapshot = new MemoryStream();
        var length = 0;
        var hashes = data is { Private: not 0 } ? Try<(ulong, ulong)>(HashSnapshot) : null;
        return new(machine.GetType(), Try(() => adapter.StateHash), data, hashes, reader.Values + (length / BytesPerValue));

        (ulong, ulong)? HashSnapshot()
        {
            adapter.Freeze().Write(snapshot);
            var (bytes, counts) = (snapshot.ToArray(), new int[byte.MaxValue + 1]);
            length = bytes.Length;
            foreach (var each in bytes)
                counts[each]++;
            return (XxHash3.HashToUInt64(bytes), XxHash3.HashToUInt64(MemoryMarshal.AsBytes<int>(counts)));
        }
    }

    // The node itself reports a failure of the app's code, and a spec may have only a stub for Freeze.
    private static T? Try<T>(Func<T?> read)
        where T : struct
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    private static DataField[] FieldsOf(Type machine)
    {
        var (applying, freezing) = (MachineCode.OfChanges(machine), new MachineCode(machine, nameof(IStateMachine.Freeze)));
        var saved = DataField.Of(machine)
            .Where(each => Mutability.IsOfApp(each.Field.DeclaringType!) && applying.Uses(each.Field))
            .Where(each => freezing.Uses(each.Field) && !freezing.Assigns(each.Field))
            .Select(each => each with { IsPublic = false });
        return [.. StateOf(machine).Select(field => new DataField(field, IsPublic: true)), .. saved];
    }

    private static IEnumerable<FieldInfo> StateOf(Type? type) =>
        type is null ? []
        : type.IsGenericType && type.GetGenericTypeDefinition() == typeof(StateMachine<,,>)
            ? type.GetFields(StateMember.Declared).Where(field => StateMember.SourceName(field) == nameof(StateMachine<,,>.State))
        : StateOf(type.BaseType);
}
