using Paxos.Actors.Exceptions;
using Paxos.Actors.Json;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.StateMachines;

/// <summary>A state machine that an app has added to its <see cref="PaxosSetup"/>.</summary>
internal abstract class MachineSetup(string name)
{
    public string Name => name;

    /// <exception cref="ArgumentException">The name is malformed.</exception>
    public static void CheckName(string name)
    {
        if (!NodeId.IsValid(name))
            throw new ArgumentException($"'{name}' is not a valid name of a machine. Use 1 to {NodeId.MaxLength} characters of a-z A-Z 0-9 - _ .", nameof(name));
    }

    /// <summary>The types of its commands and results, for messages.</summary>
    public abstract string Types { get; }

    public ArgumentException WrongTypes<TCommand, TResult>()
    {
        var asked = $"<{typeof(TCommand).Name}, {typeof(TResult).Name}>";
        // Two releases of an app in one test have types with the same names.
        var distinct = asked == Types ? $"<{typeof(TCommand)}, {typeof(TResult)}>" : asked;
        return new($"The machine '{Name}' has the types {Types}, not {distinct}.", nameof(name));
    }

    /// <summary>Creates and checks the <see cref="HostedMachine.Spare"/>. A node calls it before it writes anything.</summary>
    /// <exception cref="PaxosConfigurationException">The machine cannot run.</exception>
    public abstract IStateMachine CreateSpare();

    /// <summary>Returns the shapes of the commands and the state in this release.</summary>
    public abstract ShapeRecord Shapes();

    /// <summary>Creates the group of the machine, with its log.</summary>
    /// <param name="spare">The result of <see cref="CreateSpare"/>.</param>
    /// <param name="clock">The node's clock for sessions.</param>
    public abstract HostedMachine Host(
        IStateMachine spare, PaxosSettings settings, TimeProvider clock, ValueWarnings warnings, RecordedShapes shapes);

    /// <summary>
    /// Returns an <see cref="IStateMachineClient{TCommand,TResult}"/> for the machine of a cluster of which this node is not a member.
    /// </summary>
    public abstract object Connect(IMachineCalls calls, ValueWarnings warnings);
}

/// <summary>A state machine of an app on this node.</summary>
/// <param name="Client">An <see cref="IReplicatedMachine{TCommand,TResult}"/>.</param>
/// <param name="Refuse">Says why a command makes no sense, or returns null. Any thread may call it.</param>
internal sealed record HostedMachine(LogGroup Group, object Client, Func<Value, string?> Refuse)
{
    /// <summary>An instance in its initial state, which applies no commands. Null: the machine is built in.</summary>
    public IStateMachine? Spare { get; init; }
}

internal sealed class MachineSetup<TCommand, TResult>(
    string name, Func<StateMachine<TCommand, TResult>> create, ICodec<TCommand> commands, ICodec<TResult> results) : MachineSetup(name)
{
    public override string Types => $"<{typeof(TCommand).Name}, {typeof(TResult).Name}>";

    public override IStateMachine CreateSpare()
    {
        var spare = NewMachine();
        if (spare.NewestVersion is < 0 and var newest)
            throw new PaxosConfigurationException($"The NewestVersion of the state machine '{Name}' is {newest}, but must be 0 or more.");
        return MachineProblems.Refusal(Name, spare.Machine.DataProblems) is { } refusal
            ? throw new PaxosConfigurationException(refusal)
            : spare;
    }

    public override HostedMachine Host(
        IStateMachine spare, PaxosSettings settings, TimeProvider clock, ValueWarnings warnings, RecordedShapes shapes)
    {
        var rules = (MachineAdapter<TCommand, TResult>)spare;
        var newest = rules.NewestVersion;
        var gate = ShapeGate<TCommand>.Of(Name, shapes, commands);
        // Each replica of this process has the version that its heartbeats have announced, even if the app's configuration changes.
        IStateMachine NewAnnounced() =>
            new MachineAdapter<TCommand, TResult>(Create(), commands, results, warnings) { NewestVersion = newest, Shapes = gate };
        var group = new LogGroup(new GroupId(Name), NewAnnounced, settings, rules.Settings)
        {
            AppMachine = rules.Machine.IsBuiltIn ? null : rules.Machine.GetType(),
            NewestVersion = newest,
            VersionOf = rules.VersionOf,
            OnVersion = version => shapes.OnVersion(Name, version),
            Shapes = gate,
        };
        var calls = new LogCalls(group, settings, clock);
        var client = new ReplicatedMachine<TCommand, TResult>(Name, calls, rules, commands, results, warnings.Unreadable);
        return new HostedMachine(group, client, command => rules.Refuse(command) ?? gate?.RefuseOfClient(command)) { Spare = rules };
    }

    public override object Connect(IMachineCalls calls, ValueWarnings warnings) =>
        new StateMachineClient<TCommand, TResult>(Name, calls, commands, results, NewMachine().Refuse, warnings.Unreadable);

    public override ShapeRecord Shapes()
    {
        var machine = NewMachine();
        return ShapeRecord.Of(machine.NewestVersion, ShapeBuilder.Of(commands), machine.Machine.StateShape);
    }

    private MachineAdapter<TCommand, TResult> NewMachine() => new(Create(), commands, results);

    // A constructor may decode the initial state.
    private StateMachine<TCommand, TResult> Create()
    {
        using var reading = new MachineReading();
        return create();
    }
}
