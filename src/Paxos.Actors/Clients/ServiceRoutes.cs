using Akka.Actor;
using Paxos.Actors.ClientWire;

namespace Paxos.Actors.Clients;

/// <summary>The routes of the services that a client uses, and the members that have answered its pings.</summary>
internal sealed class ServiceRoutes(ClientSettings settings, KnownCluster cluster, PendingCalls pending)
{
    // Pings stop asking about a service this long after the deadline of its last call.
    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, ServiceRoute> routes = new(StringComparer.Ordinal);
    private readonly Dictionary<Address, SelectedMember> heard = [];

    // The idle services that the cluster is known to have.
    private readonly HashSet<string> served = new(StringComparer.Ordinal);
    private TimeSpan? searchBeganAt;
    private TimeSpan searchedAt;

    /// <summary>The member that gets the calls by default, which is the leader of the first group if the client reaches it.</summary>
    public SelectedMember? Home { get; set; }

    public IEnumerable<ServiceRoute> All => routes.Values;

    public IEnumerable<SelectedMember> Detours => All.Select(route => route.Detour).OfType<SelectedMember>().Distinct();

    /// <summary>The services for a ping. The registers are always among them, so that no answer looks like a mere receipt.</summary>
    public IEnumerable<string> Asked => All
        .OrderBy(route => route is { Overdue: null, Detour: null })
        .ThenByDescending(route => route.UsedAt)
        .Select(route => route.Service)
        .Prepend(Services.Registers)
        .Distinct()
        .Take(Services.MaxAsked);

    public ServiceRoute Use(string service, TimeSpan now)
    {
        if (!routes.TryGetValue(service, out var route))
            routes.Add(service, route = new(service, 2 * settings.PingInterval, pending) { WasServed = served.Remove(service) });
        route.UsedAt = now;
        return route;
    }

    public SelectedMember? Find(Address address) => heard.GetValueOrDefault(address);

    public SelectedMember Hear(Address address, IActorRef receptionist, TimeSpan now) =>
        Find(address) ?? (heard[address] = new SelectedMember(address, receptionist, now));

    /// <summary>No call goes to this member until it answers a ping again.</summary>
    public void Forget(Address address)
    {
        heard.Remove(address);
        if (Home?.Address == address)
            Home = null;
        foreach (var route in All.Where(route => route.Detour?.Address == address))
            route.Detour = null;
    }

    /// <summary>Returns the members that are silent for too long, or belong to a cluster that a restore has replaced.</summary>
    public List<Address> Lost(TimeSpan now) =>
        [.. heard.Values.Where(member => now - member.HeardAt > settings.SilentAfter || !IsOwn(member)).Select(member => member.Address)];

    public bool IsOwn(SelectedMember member) => member.Lineage == cluster.Lineage;

    /// <summary>Gives the route its best member. Returns the member that the route has left, or null.</summary>
    public SelectedMember? Update(ServiceRoute route, TimeSpan now)
    {
        if (Home is null)
            return null;
        var (before, best) = (route.Detour ?? Home, route.Choose(Home, heard.Values.Where(IsOwn), now));
        route.Detour = best == Home ? null : best;
        return best == before ? null : before;
    }

    /// <summary>Returns true if all members are to be pinged, because some service may have a better one than its present member.</summary>
    /// <remarks>A lasting search slows down, because thousands of clients may wait for the same machine.</remarks>
    public bool TakeSearch(TimeSpan now)
    {
        var isInDoubt = Home is not null && All.Any(route => route.Overdue is not null || !route.IsServed(Home, now));
        searchBeganAt = isInDoubt ? searchBeganAt ?? now : null;
        if (!isInDoubt || (now - searchBeganAt > settings.SilentAfter && now - searchedAt < 1.25 * settings.PingInterval))
            return false;
        searchedAt = now;
        return true;
    }

    public void OnTick(TimeSpan now)
    {
        foreach (var route in All.ToList())
        {
            route.OnTick(Home, now);
            if (now - route.UsedAt > settings.OperationTimeout + IdleAfter && routes.Remove(route.Service) && route.WasServed)
                served.Add(route.Service);
        }
    }
}
