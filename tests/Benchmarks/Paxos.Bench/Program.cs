using Paxos.Bench;

// Measures what only an app sees. Three nodes and their callers share this process.
// usage: [QUICK=1] dotnet run -c Release --project tests/Benchmarks/Paxos.Bench -- leases|traces|all
switch (args)
{
    case ["leases"]:
        await Leases.MeasureAsync();
        return 0;
    case ["traces"]:
        await Traces.MeasureAsync();
        return 0;
    // For client-failover.sh, which starts the nodes.
    case ["client", var contacts]:
        return await ClientFailover.RunAsync(contacts);
    case ["all"]:
        await Leases.MeasureAsync();
        await Traces.MeasureAsync();
        return 0;
    default:
        Console.Error.WriteLine("usage: Paxos.Bench leases|traces|all");
        return 2;
}
