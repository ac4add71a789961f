using Akka.Actor;
using Paxos.Actors.Lookups;
using Paxos.Actors.Platforms;
using Paxos.Actors.Transport;
using Paxos.Remoting;

namespace Paxos.Actors.Clients;

/// <summary>The addresses at which a client looks for members, and its links to them.</summary>
internal sealed class KnownMembers(ActorSystem system, ClientSettings settings)
{
    private readonly HashSet<Address> contacts = [.. settings.Contacts];

    // The key is a member's own address. The value is the address at which the member answered, because a contact may spell it differently.
    // Calls go to the second address too, because Akka.Remote reads only the newest of two connections from one system.
    private readonly Dictionary<Address, Address> answeredAt = [];
    private List<Address> discovered = [];

    public PeerLinks Links { get; } = new((ExtendedActorSystem)system, ReceptionistActor.Name, Platform.Of(system).Connections);

    public IEnumerable<Address> All => contacts.Union(discovered);

    /// <summary>Why the last discovery has failed, or null.</summary>
    public string? DiscoveryProblem { get; private set; }

    public Address PlaceOf(Address member) => answeredAt.GetValueOrDefault(member, member);

    public void Add(Address member) => contacts.Add(member);

    /// <param name="sentTo">The address to which the question went. Empty if the answer does not say.</param>
    public void OnAnswer(Address member, string sentTo)
    {
        if (AkkaTransport.AddressIn(system, sentTo) is { } place)
            answeredAt[member] = place;
        Links.To(PlaceOf(member)).OnAnswer();
    }

    /// <summary>Returns the members that have answered at this place. There may have been several, one after the other.</summary>
    public List<Address> At(Address place) =>
        [.. answeredAt.Where(member => member.Value == place).Select(member => member.Key).Append(place).Distinct()];

    /// <summary>If discovery fails, its last result is still the best guess.</summary>
    public void OnDiscovered(Discovered found, SelectedMember? current)
    {
        DiscoveryProblem = found.Problem;
        if (found.Problem is not null)
            return;
        discovered = [.. found.Addresses.Select(text => AkkaTransport.AddressIn(system, text, settings.SystemName)).OfType<Address>()];
        if (!settings.Discovery!.IsExact)
            return;
        // An orchestrator gives the old address of a member to any process. With TLS, this client would refuse that process.
        contacts.RemoveWhere(contact => !settings.Contacts.Contains(contact) && contact != current?.Leader && contact != current?.Address);
        Links.KeepOnly(All.Append(current?.Address).OfType<Address>().Select(PlaceOf));
    }
}
