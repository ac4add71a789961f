using System.Security.Cryptography;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Platforms;

/// <summary>
/// The clock, the randomness and the other services of the machine that an actor system uses. A simulation passes its own in the setup of
/// the system. The analyzer refuses all other clocks and sources of randomness (src/BannedSymbols.Platform.txt).
/// </summary>
internal sealed class Platform : Setup
{
    public static readonly Platform Real = new();

#pragma warning disable RS0030 // This is the one place that names the real sources.
    /// <summary>For all timers, timeouts and measurements.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Any thread may use it.</summary>
    public Random Random { get; init; } = Random.Shared;

    /// <summary>Fills a buffer with bytes that nobody else draws or guesses.</summary>
    public Action<Span<byte>> FillUnique { get; init; } = RandomNumberGenerator.Fill;
#pragma warning restore RS0030

    /// <summary>Tells people which process this is.</summary>
    public string ProcessName { get => field ??= $"{Environment.MachineName}/{Environment.ProcessId}"; init; }

    public Connections Connections { get; init; } = Connections.Real;

    /// <summary>Null outside the test kit.</summary>
    public IAppObserver? Observer { get; init; }

    /// <summary>Returns the observer for a node's next replica of a group, or null. Only the test kit has one.</summary>
    public Func<NodeId, GroupId, IStateMachine, IReplicaObserver?>? ObserveReplica { get; init; }

    /// <summary>Runs a long write on another thread, and returns its size.</summary>
    public Func<Func<long>, Task<long>> WriteInBackground { get; init; } = Task.Run;

    /// <summary>Starts another actor system in this process, with a name, settings and one more setup.</summary>
    public Func<string, Config, Setup, ActorSystem> CreateSystem { get; init; } =
        (name, config, setup) => ActorSystem.Create(name, BootstrapSetup.Create().WithConfig(config).And(setup));

#pragma warning disable RS0030 // The real clock has a coarse form, which is several times cheaper.
    /// <summary>A clock that never goes back, in milliseconds.</summary>
    public long NowMs => Time == TimeProvider.System ? Environment.TickCount64 : (long)Time.GetElapsedTime(0).TotalMilliseconds;
#pragma warning restore RS0030

    public static Platform Of(ActorSystem system) => system.Settings.Setup.Get<Platform>().GetOrElse(Real);

    public byte[] UniqueBytes(int count)
    {
        var bytes = new byte[count];
        FillUnique(bytes);
        return bytes;
    }

    /// <summary>Returns 32 hexadecimal digits that are never returned twice.</summary>
    public string UniqueName() => Convert.ToHexStringLower(UniqueBytes(16));
}
