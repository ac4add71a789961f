using Paxos.Actors.Json;
using Paxos.Actors.Registers;
using Paxos.Protocol.Log;

namespace Paxos.Actors.StateMachines;

/// <summary>A state machine that keeps all its data in <see cref="State"/>. It writes, checks and restores its own snapshots.</summary>
/// <remarks>
/// <para>
/// The state and the fields need immutable types, such as records and immutable collections, so that a command that throws can be undone.
/// Otherwise, use <see cref="NotStateAttribute"/> on the field, or <see cref="NoUndoAttribute"/> on the class.
/// </para>
/// <para>
/// Each ImmutableDictionary and ImmutableHashSet of strings in the initial or restored state enumerates in the same order on all nodes.
/// </para>
/// <inheritdoc cref="StateMachine{TCommand,TResult}" path="/remarks/node()"/>
/// </remarks>
public abstract class StateMachine<TState, TCommand, TResult> : StateMachine<TCommand, TResult>
{
    private static readonly bool IsImmutable = Immutability.Holds(typeof(TState));

    private readonly ICodec<TState> codec;
    private readonly MachineFields fields;

    // The values before the current change.
    private readonly object?[] fieldsBefore;
    private TState stateBefore;

    /// <summary>Checks that a snapshot would have the whole state.</summary>
    /// <param name="initial">The state before the first command. If it is mutable, each machine needs its own.</param>
    /// <param name="codec">Null: UTF-8 for a string, bytes as they are, and otherwise JSON. Only a JSON codec is checked.</param>
    /// <exception cref="ArgumentException">JSON would change such a state. The message names the member and the remedy.</exception>
    protected StateMachine(TState initial, ICodec<TState>? codec = null)
    {
        this.codec = Codecs.OfMachine(codec) ?? Codecs.ForState<TState>();
        fields = MachineFields.Of(GetType());
        if (ChangesOf(initial) is [_, ..] changes)
            throw MachineProblems.OfConstructor([.. changes, .. DataProblems]);
        State = stateBefore = HashOrder.Stable.Reorder(initial);
        fieldsBefore = new object?[fields.Count];
    }

    internal override JsonShape[]? StateShape => ShapeBuilder.Of(codec);

    /// <summary>The replicated state. No other field or property of the machine is in a snapshot.</summary>
    public TState State { get; protected set; }

    internal sealed override IEnumerable<string> DataProblems =>
        [.. (codec as JsonCodec<TState>)?.UnreadableMembers ?? [], .. fields.Problems];

    internal override void OrderState() => State = HashOrder.Stable.Reorder(State);

    internal override bool TryBeginChange(in Context context)
    {
        if (fields.IsUndone || !context.Rules.UndoIsDeclared)
        {
            stateBefore = State;
            fields.Save(this, fieldsBefore);
        }
        return true;
    }

    internal override bool TryUndoChange(in Context context)
    {
        if (!(context.Rules.UndoIsDeclared ? fields.IsUndone : InferredUndo.Applies(GetType(), stateBefore, State)))
            return false;
        State = stateBefore;
        fields.PutBack(this, fieldsBefore);
        return true;
    }

    /// <summary>Encodes <see cref="State"/>. If JSON would change it, the snapshot fails, and the log keeps its entries.</summary>
    public override Action<Stream> Freeze()
    {
        var frozen = State;
        if (IsImmutable)
            return snapshot => snapshot.Write(Encode(frozen).Span);
        // A codec may return memory that belongs to the state.
        var bytes = Encode(frozen).ToArray();
        return snapshot => snapshot.Write(bytes);
    }

    /// <summary>Replaces <see cref="State"/> with the one in the snapshot.</summary>
    /// <exception cref="FormatException">
    /// The snapshot cannot be decoded, has a JSON value that the state's type lacks, or lacks a constructor's parameter without a default.
    /// </exception>
    public override void Restore(Stream snapshot)
    {
        using var buffer = new MemoryStream();
        snapshot.CopyTo(buffer);
        var bytes = buffer.GetBuffer().AsMemory(0, (int)buffer.Length);
        State = codec is JsonCodec<TState> json
            ? StateJson<TState>.Of(json).Decode(bytes, SnapshotRules.NeedsParameters)
            : codec.Decode(bytes);
        OrderState();
    }

    private List<string> ChangesOf(TState initial)
    {
        if (codec is JsonCodec<TState> { TypeChanges: [_, ..] changes })
            return changes.ConvertAll(change => Changed(change).Message);
        try
        {
            _ = Encode(initial);
            return [];
        }
        catch (ArgumentException e) when (codec is JsonCodec<TState>)
        {
            return [e.Message];
        }
    }

    private ReadOnlyMemory<byte> Encode(TState state) =>
        codec is JsonCodec<TState> json ? StateJson<TState>.Of(json).Encode(state, change => throw Changed(change)) : codec.Encode(state);

    private ArgumentException Changed(string change) => new($"A snapshot would change the state of {GetType().Name}. {change}");
}
