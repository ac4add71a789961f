using Akka.Actor;
using Akka.Event;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Lookups;
using Paxos.Actors.Platforms;
using Paxos.Actors.Transport;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Clients;

/// <summary>The addresses at which a client looks for members, and its links to them.</summary>
internal sealed class KnownMembers(ActorSystem system, ClientSettings settings)
{
    private readonly HashSet<Address> contacts = [.. settings.Contacts];

    // Maps a member's own address to the address at which it last answered. The two may differ, as a host name and its IP address do.
    // Calls use the address that answered. The other one would open a second connection, and Akka.Remote reads only the newer connection.
    private readonly Dictionary<Address, Address> answeredAt = [];
    private List<Address> discovered = [];
    private bool hasWarned;

    // The members, as the home member has last listed them.
    private (IList<string> Texts, List<Address> Addresses) listed = ([], []);

    public PeerLinks Links { get; } = new(
        (ExtendedActorSystem)system, CallContract.Receptionist, Platform.Of(system).Connections, bypasses: settings.Quarantine.Bypasses);

    /// <summary>Names the quarantines that keep this client from members. Null: there is none.</summary>
    public string? QuarantineProblem =>
        Links.Quarantines.Where(each => !each.IsBypassed).ToList() is [_, ..] found ? string.Join(' ', found) : null;

    public IEnumerable<Address> All => contacts.Union(discovered).Union(listed.Addresses);

    /// <summary>Why the last discovery has failed, or null.</summary>
    public string? DiscoveryProblem { get; private set; }

    /// <summary>Returns the address at which the member last answered, or its own address if none is recorded.</summary>
    public Address PlaceOf(Address member) => answeredAt.GetValueOrDefault(member, member);

    public void Add(Address member)
    {
        contacts.Add(member);
        WarnIfExposed([member]);
    }

    /// <summary>Stores the addresses that a member has reported. They are ignored if discovery lists exactly the members.</summary>
    public void OnListed(IList<string> addresses, Address by)
    {
        if (addresses.Count == 0 || settings.Discovery is { IsExact: true } || addresses.SequenceEqual(listed.Texts))
            return;
        listed = (addresses, [.. addresses.Select(text => AkkaTransport.AddressIn(system, text, by.System)).OfType<Address>()]);
        WarnIfExposed(listed.Addresses);
        Links.KeepOnly(All.Append(by).Select(PlaceOf));
    }

    /// <param name="sentTo">The address to which the question went. Empty if the answer does not say.</param>
    public void OnAnswer(Address member, string sentTo)
    {
        if (AkkaTransport.AddressIn(system, sentTo) is { } place)
            answeredAt[member] = place;
        Links.To(PlaceOf(member)).OnAnswer();
    }

    /// <summary>Returns the given address, and the address of each member that last answered there.</summary>
    /// <remarks>There may be several such members, because a new member can take over the address of an old one.</remarks>
    public List<Address> At(Address place) =>
        [.. answeredAt.Where(member => member.Value == place).Select(member => member.Key).Append(place).Distinct()];

    /// <summary>If discovery fails, its last result is still the best guess.</summary>
    public void OnDiscovered(Discovered found, SelectedMember? current)
    {
        var addresses = found.Addresses.Select(text => AkkaTransport.AddressIn(system, text, settings.SystemName)).OfType<Address>();
        DiscoveryProblem = found.Problem ?? settings.WhyForbidden(addresses.Select(address => address.Host!));
        if (DiscoveryProblem is not null)
            return;
        discovered = [.. addresses];
        if (!settings.Discovery!.IsExact)
            return;
        // An orchestrator gives the old address of a member to any process. With TLS, this client would refuse that process.
        contacts.RemoveWhere(contact => !settings.Contacts.Contains(contact) && contact != current?.Leader && contact != current?.Address);
        Links.KeepOnly(All.Append(current?.Address).OfType<Address>().Select(PlaceOf));
    }

    // The client uses the members that its cluster names, or it would fail with its contact. To stay on loopback would hide nothing,
    // because the contact relays the calls over the same network, which paxos.insecure of the members has declared private.
    private void WarnIfExposed(IEnumerable<Address> members)
    {
        if (hasWarned || settings.WhyExposed(members.Select(member => PlaceOf(member).Host).OfType<string>()) is not { } warning)
            return;
        hasWarned = true;
        system.Log.Warning("{0}", warning);
    }
}
