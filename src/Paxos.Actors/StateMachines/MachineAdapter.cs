using System.Globalization;
using Paxos.Actors.Json;
using Paxos.Actors.Registers;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.StateMachines;

/// <summary>Connects an app's machine to the log, which knows only bytes.</summary>
internal interface IMachineAdapter : IStateMachine
{
    object Machine { get; }
}

/// <inheritdoc cref="IMachineAdapter"/>
internal sealed class MachineAdapter<TCommand, TResult> : IMachineAdapter
{
    private readonly ICodec<TCommand> commands;
    private readonly ICodec<TResult> results;
    private readonly ICodec<TResult> sortedResults;

    // A result that cannot be encoded fails its command, so older entries need the codecs of their log rules.
    private readonly ICodec<TResult> oldResults;
    private readonly ICodec<TResult> oldSortedResults;
    private readonly List<(string Topic, Value Notification)> notifications = [];

    // The output of the current call.
    private IOutput? output;

    // Encodes the result and the notifications of the current call.
    private ICodec<TResult> resultsOfCall;

    // Not null while the current call can be undone. Its notifications wait here until it ends.
    private List<(string Topic, Value Notification)>? held;

    /// <param name="warnings">Learns of results that JSON changes.</param>
    public MachineAdapter(
        StateMachine<TCommand, TResult> machine, ICodec<TCommand> commands, ICodec<TResult> results, ValueWarnings? warnings = null)
    {
        this.commands = commands;
        var json = results as JsonCodec<TResult>;
        this.results = resultsOfCall = Watched(json);
        (sortedResults, oldResults) = (Watched(json?.Sorted), Watched(json?.OfOldResults));
        oldSortedResults = Watched(json?.OfOldSortedResults);
        machine.OrderState();
        Machine = machine;
        NewestVersion = (machine as IVersionedMachine<TCommand>)?.NewestVersion ?? 0;
        machine.Notified = Notify;

        ICodec<TResult> Watched(JsonCodec<TResult>? variant) => variant is null ? results : warnings?.Watch(variant) ?? variant;
    }

    public StateMachine<TCommand, TResult> Machine { get; }

    object IMachineAdapter.Machine => Machine;

    public ulong DueMs => Machine.DueMs;

    public long SizeBytes => (Machine as IMeasuredMachine<TCommand>)?.SizeBytes ?? 0;

    public Value Settings { get => Machine.ReplicatedSettings; set => Machine.ReplicatedSettings = value; }

    public SnapshotRules SnapshotRules { set => Machine.SnapshotRules = value; }

    public int NewestVersion { get; init; }

    /// <summary>Learns of each command that is applied. Null: the commands are not checked.</summary>
    public ShapeGate<TCommand>? Shapes { get; init; }

    /// <summary>Returns the version that a command needs. Null: the machine has no versions.</summary>
    public Func<Value, int>? VersionOf =>
        Machine is IVersionedMachine<TCommand> versioned ? command => versioned.VersionOf(Read(command)) : null;

    public ulong? StateHash
    {
        get
        {
            if (Machine is not IHashedMachine hashed)
                return null;
            using var call = new MachineCall(this, null);
            return hashed.StateHash;
        }
    }

    public void UseVersion(int version)
    {
        using var call = new MachineCall(this, null);
        ((IVersionedMachine<TCommand>)Machine).UseVersion(version);
    }

    public bool MayGrow(Value command)
    {
        using var call = new MachineCall(this, null);
        return Machine is IMeasuredMachine<TCommand> measured && measured.MayGrow(commands.Decode(command.Bytes));
    }

    /// <summary>Returns why the command makes no sense, or null. Any thread may call it on a machine that applies no commands.</summary>
    public string? Refuse(Value command)
    {
        TCommand decoded;
        try
        {
            decoded = Read(command);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return $"The encoded command can't be read back: {e.Message} Does this node run an older release of the app than the caller?";
        }
        return Machine.Refuse(decoded);
    }

    public void Apply(in Context context, Value command, IOutput output)
    {
        Machine.LimitBytes = context.LimitBytes;
        Change(context, output, (Adapter: this, command, output), static (machine, context, call) =>
            call.output.Result(new Value(call.Adapter.resultsOfCall.Encode(machine.Apply(call.Adapter.Decode(call.command), context)))));
    }

    private TCommand Read(Value command)
    {
        using var reading = new MachineReading();
        return commands.Decode(command.Bytes);
    }

    private TCommand Decode(Value command)
    {
        try
        {
            var decoded = commands.Decode(command.Bytes);
            Shapes?.OnCommand(decoded, command);
            return decoded;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new UndecodableCommandException(e);
        }
    }

    public void OnSessionOpened(ulong session, ulong timeoutMs, in Context context, IOutput output) =>
        Change(context, output, (session, timeoutMs), static (machine, context, call) =>
            machine.OnSessionOpened(call.session, TimeSpan.FromMilliseconds(call.timeoutMs), context));

    public void OnSessionClosed(ulong session, in Context context, IOutput output) =>
        Change(context, output, session, static (machine, context, session) => machine.OnSessionClosed(session, context));

    public void OnSuccession(ulong graceMs, in Context context, IOutput output) =>
        Change(context, output, graceMs, static (machine, context, graceMs) =>
            machine.OnClusterRestored(TimeSpan.FromMilliseconds(graceMs), context));

    public void OnTime(in Context context, IOutput output) =>
        Change(context, output, argument: 0, static (machine, context, _) => machine.OnTime(context));

    // Makes a call that may change the state.
    private void Change<T>(in Context context, IOutput output, T argument, Action<StateMachine<TCommand, TResult>, Context, T> change)
    {
        using var call = new MachineCall(this, output);
        resultsOfCall = context.Rules.DeclaredResultsAreEncoded ? sortedResults
            : context.Rules.ResultsAreSorted ? oldSortedResults : oldResults;
        held = context.Rules.FailuresAreUndone && Machine.TryBeginChange(context) ? notifications : null;
        try
        {
            change(Machine, context, argument);
        }
        catch (Exception e) when (held is not null && e is not OutOfMemoryException)
        {
            // Watchers must learn of changes that stay. Another release may undo the call, and must get the same digest.
            if (!Machine.TryUndoChange(context))
            {
                foreach (var (topic, notification) in notifications)
                    output.NotifyOutsideDigest(topic, notification);
            }
            throw;
        }
        foreach (var (topic, notification) in notifications)
            output.Notify(topic, notification);
    }

    private void Notify(string topic, TResult notification)
    {
        if (output is null)
        {
            throw new InvalidOperationException(
                "Notify can only be called while the machine applies a command, or handles a session event or the passing of time.");
        }
        var encoded = new Value(resultsOfCall.Encode(notification));
        if (held is null)
            output.Notify(topic, encoded);
        else
            held.Add((topic ?? throw new ArgumentNullException(nameof(topic)), encoded));
    }

    public Value Query(Value question)
    {
        using var call = new MachineCall(this, null);
        return new Value(results.Encode(Machine.Query(commands.Decode(question.Bytes))));
    }

    public TAnswer Query<TMachine, TAnswer>(Func<TMachine, TAnswer> question)
        where TMachine : StateMachine<TCommand, TResult>
    {
        using var call = new MachineCall(this, null);
        return question((TMachine)Machine);
    }

    public ISnapshotView Freeze()
    {
        using var scope = new MachineScope();
        return new View(Machine.Freeze());
    }

    public void Restore(Stream snapshot)
    {
        using var scope = new MachineScope();
        Machine.Restore(snapshot);
        Machine.OrderState();
    }

    private sealed class View(Action<Stream> write) : ISnapshotView
    {
        public void Write(Stream snapshot)
        {
            using var scope = new MachineScope();
            write(snapshot);
        }
    }

    // The output takes notifications as long as the call lasts.
    private readonly struct MachineCall : IDisposable
    {
        private readonly MachineAdapter<TCommand, TResult> adapter;
        private readonly MachineScope scope = new();

        public MachineCall(MachineAdapter<TCommand, TResult> adapter, IOutput? output)
        {
            this.adapter = adapter;
            adapter.output = output;
        }

        public void Dispose()
        {
            adapter.output = null;
            adapter.notifications.Clear();
            scope.Dispose();
        }
    }
}

/// <summary>Surrounds the code of a machine, whose numbers, messages and JSON must be the same in every country and release.</summary>
internal readonly struct MachineScope : IDisposable
{
    private readonly CultureInfo before = CultureInfo.CurrentCulture;
    private readonly CultureInfo beforeInTexts = CultureInfo.CurrentUICulture;
    private readonly MachineReading reading = new();

    public MachineScope()
    {
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        CultureInfo.CurrentUICulture = CultureInfo.InvariantCulture;
    }

    public void Dispose()
    {
        CultureInfo.CurrentCulture = before;
        CultureInfo.CurrentUICulture = beforeInTexts;
        reading.Dispose();
    }
}
