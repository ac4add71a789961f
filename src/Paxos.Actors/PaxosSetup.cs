using System.Collections.Immutable;
using Akka.Actor.Setup;
using Paxos.Actors.Leases;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Transport;
using Paxos.Actors.Users;
using Paxos.Protocol;

namespace Paxos.Actors;

/// <summary>Settings of the extension that HOCON cannot express, such as state machines. Each With method returns a changed copy.</summary>
/// <example><code>
/// var setup = PaxosSetup.Empty.WithMachine("bank", () => new Bank());
/// var system = ActorSystem.Create("app", BootstrapSetup.Create().WithConfig(hocon).And(setup));
/// </code></example>
public sealed class PaxosSetup : Setup
{
    public static readonly PaxosSetup Empty = new();

    /// <param name="transport">Null: Akka.Remote.</param>
    /// <param name="random">Draws random delays. It must be thread-safe. Null: an unseeded source.</param>
    internal PaxosSetup(ITransport? transport = null, Random? random = null)
    {
        Transport = transport;
        Random = random;
    }

    private PaxosSetup(PaxosSetup other)
    {
        Transport = other.Transport;
        Random = other.Random;
        Clock = other.Clock;
        Machines = other.Machines;
        Listeners = other.Listeners;
        ZooKeeperDefaults = other.ZooKeeperDefaults;
        Users = other.Users;
        Succession = other.Succession;
        InheritedId = other.InheritedId;
        RulesCap = other.RulesCap;
        OldestRules = other.OldestRules;
    }

    internal ITransport? Transport { get; private init; }

    internal Random? Random { get; }

    /// <summary>Null: the system clock.</summary>
    internal TimeProvider? Clock { get; private init; }

    internal ImmutableArray<MachineSetup> Machines { get; private init; } = [];

    internal ImmutableArray<Func<PaxosExtension, CancellationToken, Task<IAsyncDisposable>>> Listeners { get; private init; } = [];

    /// <summary>Null: all apps that are not members may do everything.</summary>
    internal UserDirectory? Users { get; private init; }

    /// <summary>All settings of the ZooKeeper server, which another package has. Null: the node has no such server.</summary>
    internal Akka.Configuration.Config? ZooKeeperDefaults { get; private init; }

    /// <inheritdoc cref="Roles.NodeContext.Succession"/>
    internal Succession Succession { get; init; }

    /// <inheritdoc cref="Roles.NodeContext.InheritedId"/>
    internal ulong InheritedId { get; init; }

    /// <inheritdoc cref="Roles.NodeContext.RulesCap"/>
    internal ulong? RulesCap { get; private init; }

    /// <inheritdoc cref="State.StatusBoard.OldestRules"/>
    internal ulong OldestRules { get; private init; } = Protocol.Log.LogRules.Oldest;

    internal PaxosSetup WithRulesCap(ulong rules) => new(this) { RulesCap = rules, OldestRules = rules };

    /// <summary>Lets a spec imitate the previous release, which also leads under older rules.</summary>
    internal PaxosSetup WithOldestRules(ulong rules) => new(this) { OldestRules = rules };

    /// <inheritdoc cref="Settings.SettingCheck.Run"/>
    internal static IReadOnlyList<string> CheckSettings(Akka.Actor.ActorSystem system) =>
        Settings.SettingCheck.Run(system.Settings.Config, system.Settings.Setup.Get<PaxosSetup>().GetOrElse(Empty).ZooKeeperDefaults);

    internal PaxosSetup WithZooKeeperDefaults(Akka.Configuration.Config defaults) => new(this) { ZooKeeperDefaults = defaults };

    internal PaxosSetup WithTransport(ITransport transport) => new(this) { Transport = transport };

    /// <summary>
    /// For specs: sets the clock of the log's time, on which times to live, sessions, idempotency keys and the deadlines of state machines
    /// depend. The clock must run by itself, and may be moved ahead. Heartbeats, elections and the timeouts of calls do not depend on it.
    /// </summary>
    public PaxosSetup WithClock(TimeProvider clock) => new(this) { Clock = clock };

    /// <summary>
    /// Adds a state machine of the app. Add it on all voters, because a node without it does not vote in the machine's group.
    /// </summary>
    /// <param name="name">
    /// 1 to 64 characters of a-z A-Z 0-9 - _ . It must never change. "default", "paxos-leases" and names that begin with "registers-" are
    /// reserved.
    /// </param>
    /// <param name="create">Creates a machine in its initial state, at the start and before a snapshot is restored.</param>
    /// <param name="commands">Null: UTF-8 for strings, bytes as they are, and JSON for all other types.</param>
    /// <param name="results">Like <paramref name="commands"/>.</param>
    /// <exception cref="ArgumentException">The name is invalid or in use, or JSON would lose a part of a command or a result.</exception>
    public PaxosSetup WithMachine<TCommand, TResult>(
        string name, Func<StateMachine<TCommand, TResult>> create, ICodec<TCommand>? commands = null, ICodec<TResult>? results = null) =>
        Add(name, create, commands, results, problems: []);

    /// <inheritdoc cref="WithMachine{TCommand,TResult}" path="/*[not(self::exception)]"/>
    /// <exception cref="ArgumentException">
    /// The name is invalid or in use, or JSON would lose a part of the machine's data. Or the machine has state outside <c>State</c>, or
    /// mutable data without <see cref="NoUndoAttribute"/> or <see cref="NotStateAttribute"/>. The message lists all such problems.
    /// </exception>
    public PaxosSetup WithMachine<TState, TCommand, TResult>(
        string name,
        Func<StateMachine<TState, TCommand, TResult>> create,
        ICodec<TCommand>? commands = null,
        ICodec<TResult>? results = null) => Add(name, create, commands, results, MachineProblems.OfMachine(create));

    /// <summary>Serves only these users, apart from the members. The cluster keeps them.</summary>
    internal PaxosSetup WithUsers(UserDirectory users) =>
        new(WithMachine(UserDirectory.Group, users.NewMachine, UserFormat.Changes)) { Users = users };

    /// <summary>
    /// Adds a network listener, for example for a protocol of the app. It starts with the node, and is disposed before the actor system
    /// ends. If it cannot start, <see cref="PaxosExtension.ReadyAsync"/> throws its exception.
    /// </summary>
    /// <param name="start">Opens the listener. Calls fail until the node is ready.</param>
    public PaxosSetup WithListener(Func<PaxosExtension, CancellationToken, Task<IAsyncDisposable>> start) => new(this) { Listeners = Listeners.Add(start) };

    private PaxosSetup Add<TCommand, TResult>(
        string name,
        Func<StateMachine<TCommand, TResult>> create,
        ICodec<TCommand>? commands,
        ICodec<TResult>? results,
        IEnumerable<string> problems)
    {
        MachineSetup.CheckName(name);
        if (RegisterGroups.IsOne(name) || name == LeaseGroup.Name)
            throw new ArgumentException($"The name '{name}' is reserved. Use another name for the machine.", nameof(name));
        if (Machines.Any(machine => machine.Name == name))
            throw new ArgumentException($"There are two machines with the name '{name}'. Each machine needs its own name.", nameof(name));
        // The names are parts of file names.
        if (!OperatingSystem.IsLinux() && Machines.FirstOrDefault(machine => machine.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) is { } twin)
            throw new ArgumentException($"The names '{twin.Name}' and '{name}' differ only in case, which this operating system ignores.", nameof(name));
        (commands, results) = (Codecs.OfMachine(commands) ?? Codecs.For<TCommand>(), Codecs.OfMachine(results) ?? Codecs.For<TResult>());
        problems = [.. problems, .. MachineProblems.OfResults(results), .. MachineProblems.OfCalls(commands, results)];
        if (MachineProblems.Refusal(name, problems) is { } refusal)
            throw new ArgumentException(refusal, nameof(create));
        var machine = new MachineSetup<TCommand, TResult>(name, create, commands, Codecs.ForResults(results));
        return new PaxosSetup(this) { Machines = Machines.Add(machine) };
    }
}
