using Paxos.Bench;
using Paxos.Bench.Growth;

// Measures what only an app sees. The nodes and their callers share this process.
// usage: [QUICK=1] dotnet run -c Release --project tests/Benchmarks/Paxos.Bench -- leases|traces|growth [OPTIONS]|all
switch (args)
{
    case ["leases"]:
        await Leases.MeasureAsync();
        return 0;
    case ["traces"]:
        await Traces.MeasureAsync();
        return 0;
    case ["growth", .. var options]:
        return await GrowthCommand.RunAsync(options);
    // For client-failover.sh, which starts the nodes.
    case ["client", var contacts]:
        return await ClientFailover.RunAsync(contacts);
    case ["all"]:
        await Leases.MeasureAsync();
        await Traces.MeasureAsync();
        return await GrowthCommand.RunAsync([]);
    default:
        Console.Error.WriteLine("usage: Paxos.Bench leases|traces|growth [OPTIONS]|all");
        return 2;
}
