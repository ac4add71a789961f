using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Members;
using Paxos.Actors.Registers;
using Paxos.Actors.Settings;
using Paxos.Actors.Users;
using Paxos.Remoting.Security;
using Paxos.Remoting.Sockets;
using Paxos.ZooKeeper;

namespace Paxos.Node.Http;

/// <summary>What an <see cref="HttpServer"/> serves, and how. The paths of a service that is null return 404.</summary>
/// <param name="Listen">Port 0: any free port.</param>
/// <param name="OnMistake">Called with each exception that is a bug.</param>
internal sealed record HttpSetup(HostPort Listen, IDecisions Decisions, IRegisterStore? Registers, Action<Exception> OnMistake)
{
    public IMembers? Members { get; init; }

    /// <summary>For the locks, and the lists of decisions and locks.</summary>
    public IPaxos? Lists { get; init; }

    public ZooKeeperAdmin? ZooKeeper { get; init; }

    public RecentActivity? Activity { get; init; }

    /// <inheritdoc cref="StatusRoutes.WhyRestartIsNeeded"/>
    public Func<string?> WhyRestartIsNeeded { get; init; } = () => null;

    /// <inheritdoc cref="Actors.PaxosExtension.AcceptResultsAsync"/>
    public Func<string, CancellationToken, Task<IReadOnlyList<string>>>? AcceptResults { get; init; }

    /// <summary>Writes a backup to a stream.</summary>
    public Func<Stream, CancellationToken, Task>? Backup { get; init; }

    /// <summary>Writes the backup of a node that has lost its files.</summary>
    public Func<Stream, CancellationToken, Task> LastCopy { get; init; } =
        (_, _) => throw new NotAppliedException(NotAppliedReason.NotMember, "This node has no last copy. "
            + "Only a node that has lost its files while running can make such a backup.");

    /// <summary>Null: everybody may do everything.</summary>
    public UserDirectory? Users { get; init; }

    /// <summary>Null: the server uses HTTP.</summary>
    public ServerCertificates? Https { get; init; }

    /// <summary>The names for <see cref="BrowserGuard"/>.</summary>
    public IEnumerable<string> Hosts { get; init; } = ["*"];

    public HttpLimits Limits { get; init; } = HttpLimits.Default;

    /// <summary>Counts what the limits refuse.</summary>
    public PortCounts Counts { get; init; } = new();

    public Action<string> Warn { get; init; } = _ => { };

    /// <summary>Called with a line for each change of the members or users.</summary>
    public Action<string> Audit { get; init; } = _ => { };

    public TimeProvider Time { get; init; } = TimeProvider.System;
}
