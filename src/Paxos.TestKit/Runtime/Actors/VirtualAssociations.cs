using Akka.Actor;
using Akka.Remote;
using Paxos.Remoting.Sockets;

namespace Paxos.TestKit.Runtime;

/// <summary>What a proxy does with a connection while its node is down.</summary>
internal enum Proxy
{
    Closes,
    StaysSilent,
}

/// <summary>
/// The connections between nodes that use the production transport. It finds nodes by their addresses, and an address may lead to another
/// machine or to a proxy. As in Akka.Remote, a system reads only the newest connection from another one.
/// </summary>
/// <param name="listening">The running processes, by the names of their machines.</param>
internal sealed class VirtualAssociations(IReadOnlyDictionary<string, VirtualSystem> listening, Func<string, string, bool> isCut)
{
    // As akka.remote.retry-gate-closed-for.
    private static readonly TimeSpan Gate = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<(VirtualSystem From, Address Address), TimeSpan> gatedUntil = [];

    // The oldest first.
    private readonly List<Association> open = [];

    /// <summary>The host names that lead to the machine of another name.</summary>
    public Dictionary<string, string> StaleNames { get; } = [];

    public Dictionary<string, Proxy> Proxies { get; } = [];

    /// <summary>The number of questions that a stale name or a proxy has kept from their node.</summary>
    public int Misled { get; private set; }

    /// <summary>Connects if needed, and returns the process that reads a message for this address. Null: the message is lost.</summary>
    public VirtualSystem? ReaderAt(VirtualSystem from, Address address)
    {
        if (from.Process.Loop.Now < gatedUntil.GetValueOrDefault((from, address)))
            return null;
        var (known, target) = (open.Find(each => each.From == from && each.Address == address), At(address));
        if (target is null || (known is null ? isCut(from.Name, target.Name) : known.To != target))
        {
            End(from, address);
            return null;
        }
        if (known is null)
        {
            open.Add(new Association(from, address, target));
            from.System.EventStream.Publish(new AssociatedEvent(from.System.Provider.DefaultAddress, address, inbound: false));
        }
        return open.FindLast(each => each.From == from && each.To == target)!.Address == address ? target : null;
    }

    /// <inheritdoc cref="AddressQuery.AskAsync"/>
    public async Task<AddressAnswer> AskAsync(VirtualSystem from, Address address, TimeSpan timeout)
    {
        var target = At(address);
        var proxy = target is null && Proxies.TryGetValue(address.Host!, out var kind) ? kind : (Proxy?)null;
        var isLost = target is not null && (isCut(from.Name, target.Name) || isCut(target.Name, from.Name));
        var isSilent = proxy == Proxy.StaysSilent || target?.Process.IsPaused == true;
        Misled += proxy is not null || StaleNames.ContainsKey(address.Host!) ? 1 : 0;
        await Task.Delay(isLost || isSilent ? timeout : TimeSpan.FromMilliseconds(1), from.Process.Clock).ConfigureAwait(false);
        return isLost ? AddressAnswer.Unreachable("Connection timed out")
            : isSilent ? AddressAnswer.Silent
            : target is not null ? new AddressAnswer($"{target.Name}:{VirtualSystem.Port}", null, IsSelf: target == from)
            : proxy is not null ? new AddressAnswer(null, "the connection was closed")
            : AddressAnswer.Unreachable("Connection refused");
    }

    /// <inheritdoc cref="Connections.TryClose"/>
    public bool TryClose(VirtualSystem from, Address address)
    {
        var isOpen = open.Exists(each => each.From == from && each.Address == address);
        if (isOpen)
            End(from, address);
        return isOpen;
    }

    private void End(VirtualSystem from, Address address)
    {
        open.RemoveAll(each => each.From == from && each.Address == address);
        gatedUntil[(from, address)] = from.Process.Loop.Now + Gate;
        from.System.EventStream.Publish(new DisassociatedEvent(from.System.Provider.DefaultAddress, address, inbound: false));
    }

    private VirtualSystem? At(Address address) => listening.GetValueOrDefault(StaleNames.GetValueOrDefault(address.Host!, address.Host!));

    private sealed record Association(VirtualSystem From, Address Address, VirtualSystem To);
}
