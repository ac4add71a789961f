namespace Paxos.Samples.Orders;

internal static class OrderServices
{
    /// <summary>Registers everything but the web server, so that specs can run the same setup.</summary>
    public static IServiceCollection AddOrders(this IServiceCollection services, IConfiguration configuration) => services
        .AddSingleton<IWarehouse, LoggingWarehouse>()
        .AddSingleton(provider => provider.GetRequiredService<IPaxos>().Register<Truck>(Truck.Key))
        .AddPaxos()
        .AddAkka("orders", akka => akka
            .WithPaxos(configuration.GetSection("Paxos"))
            .WithPaxosReadinessCheck()
            .WithActors((system, registry, resolver) => registry.Register<OrderDesk>(system.ActorOf(resolver.Props<OrderDesk>(), "desk"))))
        .AddLeaderService<TruckDispatcher>("dispatcher");
}
