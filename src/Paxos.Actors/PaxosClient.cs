using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Clients;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;
using Paxos.Actors.Registers;
using Paxos.Actors.Settings;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors;

/// <summary>
/// Paxos for an app that is no member. It calls a cluster elsewhere over Akka.Remote, and needs no data directory. Its settings are the
/// section <c>paxos.client</c>; reference.conf lists them all.
/// </summary>
public sealed class PaxosClient : IPaxos, ILeaseSource, IExtension
{
    private readonly PaxosSetup setup;
    private readonly RemoteMachine leases;

    // By name, so that all sessions of a machine have one keeper.
    private readonly ConcurrentDictionary<string, RemoteMachine> machines = new(StringComparer.Ordinal);
    private readonly RemoteWaits waits;
    private readonly ValueWarnings warnings;

    internal PaxosClient(ExtendedActorSystem system)
    {
        SettingWarnings.Log(system, SettingCheck.Run(system.Settings.Config));
        ListenGuard.ThrowIfRefused(system);
        DefaultsOnce.Inject(system, PaxosSettings.Defaults());
        setup = system.Settings.Setup.Get<PaxosSetup>().GetOrElse(PaxosSetup.Empty);
        Calls = new ClientCalls(system, new ClientSettings(system, system.Settings.Config.GetConfig("paxos.client")), setup.Clock);
        var log = Logging.GetLogger(system, typeof(PaxosClient));
        warnings = new ValueWarnings(
            log, new UnreadableValues(UnreadableValues.ErrorsTo(log), Calls.Sessions.Platform.Time, ownCopy: null, Calls.Sessions.Stopped));
        Registers = new ReplicatedRegisters(new RemoteRegisters(Calls))
        {
            ValueWarnings = warnings,
            Updates = new UpdateQueues(Calls.Sessions),
            Observer = Calls.Sessions.Platform.Observer,
        };
        LeaseSources.Add(Registers, this);
        leases = new RemoteMachine(Calls, LeaseGroup.Name);
        waits = new RemoteWaits(Calls);
        OrderlyStop.Of(system).AwaitRelease([Calls.Sessions.Holdings]);
    }

    /// <exception cref="PaxosConfigurationException">A setting is wrong. The message says what to do.</exception>
    public static PaxosClient For(ActorSystem system) => system.WithExtension<PaxosClient, PaxosClientProvider>();

    public IRegisterStore Registers { get; }

    internal ClientCalls Calls { get; }

    IMachineCalls? ILeaseSource.Leases => leases;

    TimeProvider ILeaseSource.Clock => Calls.Sessions.Clock;

    /// <inheritdoc/>
    public Task ReadyAsync(CancellationToken ct = default) => Calls.ReadyAsync(ct);

    public IRegister<T> Register<T>(string key, ICodec<T>? codec = null) => Registers.Register(key, codec);

    public Task<string> DecideAsync(string name, string value, CancellationToken ct = default) =>
        Observed(name, value, Calls.DecideAsync(name, value, ct));

    public Task<string?> ReadDecisionAsync(string name, CancellationToken ct = default) =>
        Observed(name, proposed: null, Calls.ReadDecisionAsync(name, ct));

    public Task<DecisionPage> ListDecisionsAsync(string prefix = "", string? after = null, int limit = 100, CancellationToken ct = default) =>
        Calls.ListDecisionsAsync(new NameRange(prefix, after ?? "", limit), ct);

    public Task<string> WaitForDecisionAsync(string name, CancellationToken ct = default) => waits.WaitAsync(name, ct);

    public Task<Decision.Retirement> RetireDecisionsAsync(
        string prefix, string? below, bool force = false, bool dryRun = false, CancellationToken ct = default) =>
        Calls.RetireAsync(new Decision.Retire(prefix, below) { Force = force, DryRun = dryRun }, ct);

    /// <remarks>
    /// If the <see cref="PaxosSetup"/> of this actor system names the machine, its codecs are used, and it checks commands before they are
    /// sent. Otherwise the codecs are the default ones.
    /// </remarks>
    /// <inheritdoc/>
    public IStateMachineClient<TCommand, TResult> StateMachine<TCommand, TResult>(string name)
    {
        MachineSetup.CheckName(name);
        var machine = machines.GetOrAdd(name, static (name, calls) => new RemoteMachine(calls, name), Calls);
        if (setup.Machines.FirstOrDefault(each => each.Name == name) is not { } known)
        {
            var (commands, results) = (Codecs.For<TCommand>(), Codecs.For<TResult>());
            if (DefaultCodecs<TCommand, TResult>.Problem is { } problem)
                throw new ArgumentException(MachineProblems.Refusal(name, [problem]), nameof(name));
            return new StateMachineClient<TCommand, TResult>(name, machine, commands, results, _ => null, warnings.Unreadable);
        }
        return known.Connect(machine, warnings) as IStateMachineClient<TCommand, TResult> ?? throw known.WrongTypes<TCommand, TResult>();
    }

    private Task<T> Observed<T>(string name, string? proposed, Task<T> outcome) => Calls.Sessions.Platform.Observer?.OnCallAsync(
        proposed is null
            ? new(new Decision.Read(name), IsWrite: false, Calls.Sessions.OperationTimeout)
            : new(new Decision.Decide(name, proposed), IsWrite: true, Calls.Sessions.OperationTimeout),
        outcome) ?? outcome;

    // An app may ask for its machine before each call, so the types are checked once.
    private static class DefaultCodecs<TCommand, TResult>
    {
        public static readonly string? Problem =
            MachineProblems.OfCalls(Codecs.For<TCommand>(), Codecs.For<TResult>()).FirstOrDefault();
    }
}

/// <summary>Creates the extension once for each actor system.</summary>
internal sealed class PaxosClientProvider : ExtensionIdProvider<PaxosClient>
{
    public override PaxosClient CreateExtension(ExtendedActorSystem system) =>
        Platform.Of(system).Time.Detached(() => new PaxosClient(system));
}
