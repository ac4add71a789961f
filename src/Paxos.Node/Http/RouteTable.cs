using Paxos.Actors.Members;
using Paxos.Actors.Registers;
using Paxos.Actors.Users;
using Paxos.ZooKeeper;

namespace Paxos.Node.Http;

/// <summary>Lists all paths of the HTTP server, with the permission that each one needs.</summary>
internal static class RouteTable
{
    /// <param name="registers">Null: their paths return 404. The same is true of the members, the users, the backup, the activity and ZooKeeper.</param>
    public static IReadOnlyList<Route> Create(
        MetricsRoute metrics,
        IDecisions decisions,
        IRegisterStore? registers,
        IMembers? members,
        UserDirectory? users,
        ZooKeeperAdmin? zooKeeper,
        AuditLog audit,
        TimeProvider time,
        Func<Stream, CancellationToken, Task>? backup,
        RecentActivity? activity,
        CancellationToken stopping)
    {
        List<Route> routes = [.. Data(decisions, registers, time, stopping), .. Health(decisions, zooKeeper), .. Page()];
        routes.Add(new Route(MetricsRoute.Path, Rule.User, (context, _, _) => metrics.HandleAsync(context)));
        if (members is not null)
            routes.AddRange(Administration(new MemberRoutes(members, () => decisions.Status, audit)));
        if (users is not null)
            routes.AddRange(Administration(new UserRoutes(users, audit)));
        if (backup is not null)
        {
            var copy = new BackupRoute(backup);
            routes.Add(new Route(BackupRoute.Path, Rule.Admin, (context, _, _) => copy.HandleAsync(context)));
        }
        if (activity is not null)
        {
            var recent = new ActivityRoute(activity);
            routes.Add(new Route(ActivityRoute.Path, Rule.User, (context, _, target) => recent.HandleAsync(context, target)));
        }
        routes.AddRange(ZooKeeper(zooKeeper));
        return routes;
    }

    private static IEnumerable<Route> Data(IDecisions decisions, IRegisterStore? registers, TimeProvider time, CancellationToken stopping)
    {
        var decided = new DecisionRoute(decisions);
        yield return new Route(
            DecisionRoute.Prefix, Rule.Key, (context, path, _) => decided.HandleAsync(context, path[DecisionRoute.Prefix.Length..]));
        if (registers is null)
            yield break;
        var routes = new RegisterRoutes(
            registers, () => decisions.Status.Groups.All(group => group.Leader is not null), time, stopping);
        yield return new Route(
            RegisterRoutes.Prefix,
            Rule.Key,
            (context, path, target) => routes.HandleAsync(context, path[RegisterRoutes.Prefix.Length..], target));
        yield return new Route(RegisterRoutes.All, Rule.Prefix, (context, _, target) => routes.HandleAllAsync(context, target));
    }

    private static IEnumerable<Route> Health(IDecisions decisions, ZooKeeperAdmin? zooKeeper)
    {
        var status = new StatusRoutes(decisions, zooKeeper);
        yield return new Route(StatusRoutes.Status, Rule.User, (context, path, _) => status.HandleAsync(context, path));
        yield return new Route(StatusRoutes.Live, Rule.Open, (context, path, _) => status.HandleAsync(context, path));
        yield return new Route(StatusRoutes.Ready, Rule.Open, (context, path, _) => status.HandleAsync(context, path));
    }

    private static IEnumerable<Route> Page()
    {
        yield return new Route(PageRoutes.Index, Rule.Open, (context, path, _) => PageRoutes.HandleAsync(context, path));
        yield return new Route(PageRoutes.Prefix, Rule.Open, (context, path, _) => PageRoutes.HandleAsync(context, path));
        var scenarios = new ScenarioRoutes();
        yield return new Route(ScenarioRoutes.All, Rule.User, (context, _, target) => scenarios.HandleAllAsync(context, target));
        yield return new Route(
            ScenarioRoutes.Prefix, Rule.User, (context, path, target) => scenarios.HandleAsync(context, path[ScenarioRoutes.Prefix.Length..], target));
    }

    private static IEnumerable<Route> Administration(MemberRoutes members)
    {
        yield return new Route(MemberRoutes.Members, Rule.Admin, (context, path, _) => members.HandleAsync(context, path));
        yield return new Route(MemberRoutes.Leader, Rule.Admin, (context, path, _) => members.HandleAsync(context, path));
    }

    private static IEnumerable<Route> Administration(UserRoutes users)
    {
        yield return new Route(UserRoutes.All, Rule.SomeAdmin, (context, _, _) => users.ListAsync(context));
        yield return new Route(
            UserRoutes.Prefix, Rule.SomeAdmin, (context, path, _) => users.HandleAsync(context, path[UserRoutes.Prefix.Length..]));
    }

    private static IEnumerable<Route> ZooKeeper(ZooKeeperAdmin? admin)
    {
        if (admin is null)
        {
            yield return new Route(ZooKeeperRoutes.Import, Rule.Admin, (_, _, _) => Task.FromResult<Problem?>(
                Problem.NotFound("This node does not serve ZooKeeper's clients. Start all nodes with --zookeeper.")));
            yield break;
        }
        var routes = new ZooKeeperRoutes(admin);
        yield return new Route(ZooKeeperRoutes.Import, Rule.Admin, (context, _, _) => routes.ImportAsync(context));
        // ZooKeeper's own access control lists do not apply here.
        yield return new Route(ZooKeeperRoutes.Nodes, Rule.Admin, (context, _, target) => routes.ReadAsync(context, target));
        yield return new Route(ZooKeeperRoutes.All, Rule.ReadAll, routes.HandleAsync);
        yield return new Route(ZooKeeperRoutes.Prefix, Rule.ReadAll, routes.HandleAsync);
    }
}
