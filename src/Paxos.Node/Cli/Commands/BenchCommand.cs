using System.CommandLine;
using System.Reflection.PortableExecutable;
using System.Text.Json;
using Paxos.Actors;
using Paxos.Actors.Registers;

namespace Paxos.Node.Cli;

/// <summary><c>paxos bench</c></summary>
internal static class BenchCommand
{
    private const string Write = "write";
    private const string Read = "read";
    private const string LocalRead = "local-read";
    private const string Decide = "decide";
    private const string Lease = "lease";
    private const string Transaction = "txn";
    private const string Transfer = "transfer";

    private static readonly string[] Ops = [Write, Read, LocalRead, Decide, Lease, Transaction, Transfer];

    private static readonly TimeSpan LeaseTtl = TimeSpan.FromSeconds(30);

    private const string Client = "client";
    private const string Http = "http";

    public static Command Create()
    {
        var op = new ChoiceOption("--op", "operation", $"Operation to measure: {string.Join(", ", Ops)}", Ops) { HelpName = "OP", DefaultValueFactory = _ => Write };
        var over = new ChoiceOption("--over", "way", $"How the clients connect: {Client} (Akka.Remote, like an app) or {Http}", Client, Http)
        {
            HelpName = "WAY",
            DefaultValueFactory = _ => Client,
        };
        var clients = NumberOption.Create("--clients", "Number of clients. Each one waits for an answer before its next operation", 1, 1, 10_000);
        var size = NumberOption.CreateSize("--size", "Size of each value, like 256 or 4KiB", 256, IRegisterStore.MaxValueBytes);
        var total = NumberOption.Create("--total", "Number of operations to measure, after a warm-up", 2000, 1, 100_000_000);
        var rate = NumberOption.CreateOptional("--rate", "Operations per second of all clients together [default: as many as possible]", 1, 10_000_000);
        var keys = NumberOption.Create("--keys", "Number of registers to write or read", 1000, 1, 10_000_000);
        var groups = NumberOption.CreateOptional("--groups", "Use only the first N of paxos.registers.groups [default: all]", 1, RegisterGroups.Max);
        var watches = NumberOption.Create("--watches", "Number of watches on the registers. Also measures their events", 0, 0, 100_000);
        var randomNames = new Option<bool>("--random-names") { Description = "Decide random names of 22 bytes instead of numbered ones" };
        return ClientCommand.Create(
            "bench",
            "Measure a running cluster: operations a second and latency in milliseconds",
            [op, over, clients, size, total, rate, keys, groups, watches, randomNames],
            async (parsed, run, ct) =>
            {
                var what = parsed.GetRequiredValue(op)!;
                if (what is Decide or Lease)
                    DoubtfulInput.Unused(parsed, $"with --op {what}", keys);
                if (what != Decide)
                    DoubtfulInput.Unused(parsed, $"with --op {what}", randomNames);
                var sizeBytes = parsed.GetRequiredValue(size);
                if (what == Decide && sizeBytes > PaxosExtension.MaxDecisionBytes)
                    throw new UsageException($"--size: a decision has at most {PaxosExtension.MaxDecisionBytes} bytes.");
                if (what == Transaction && (sizeBytes > IRegisterStore.MaxValueBytes / 2 || parsed.GetValue(keys) < 2))
                    throw new UsageException($"--op {Transaction} writes two registers, so it needs --keys 2 or more, and --size 512KiB or less.");
                var isInOneGroup = what is Transaction or Transfer;
                if (isInOneGroup)
                    DoubtfulInput.Unused(parsed, $"with --op {what}, which uses one group", groups);
                var way = parsed.GetRequiredValue(over);
                if (what == Transfer)
                {
                    if (way == Http || parsed.GetValue(keys) < 2)
                        throw new UsageException($"--op {Transfer} needs --over {Client} and --keys 2 or more.");
                    DoubtfulInput.Unused(parsed, $"with --op {Transfer}", size);
                    sizeBytes = TransferOperation.SizeBytes;
                }
                if (what == Decide && parsed.GetValue(groups) is not null)
                    throw new UsageException("--groups: only registers have groups, and --op decide uses decisions. Remove --groups.");
                var clientCount = parsed.GetRequiredValue(clients);
                // A lease must not expire before the next turn of its client.
                if (what == Lease && parsed.GetValue(rate) is { } slow && clientCount > slow * LeaseTtl.TotalSeconds / 2)
                {
                    throw new UsageException(
                        $"--rate: {slow} operations per second renew each of {clientCount} leases only every {(double)clientCount / slow:F0} s, but a lease expires after {LeaseTtl.TotalSeconds} s. "
                        + $"To be safe, use a rate of {Math.Ceiling(clientCount * 2 / LeaseTtl.TotalSeconds)} or more, or fewer --clients.");
                }
                var watchCount = parsed.GetRequiredValue(watches);
                if (watchCount > 0 && what is not (Write or Lease))
                    throw new UsageException($"--watches: watches need an operation that writes registers. Use --op {Write} or --op {Lease}.");
                if (watchCount > 0 && sizeBytes < BenchValues.StampBytes)
                    throw new UsageException($"--size: with --watches, each value contains the time of its write. Use {BenchValues.StampBytes} bytes or more.");
                using var client = run.Connect();
                var answers = await AnsweringAsync(client, run, ct);
                List<Uri> endpoints = [.. answers.Select(answer => answer.Endpoint)];
                // A node that is not ready may not know the groups yet.
                var groupsInCluster = Math.Max(1, answers.Max(it => it.Status.Groups.Count(group => RegisterGroups.IsOne(group.Group))));
                if (parsed.GetValue(groups) > groupsInCluster)
                {
                    throw new UsageException(
                        $"--groups: {parsed.GetValue(groups)} is more than the cluster has. It has {groupsInCluster}, because paxos.registers.groups had this value at its first start.");
                }
                await using IBenchTarget target = way == Http ? new HttpTarget(client) : ClientOf(run, answers);
                if (target is ClientTarget remote)
                    await remote.ConnectAsync(endpoints[0], ct);
                var values = new BenchValues(sizeBytes, isStamped: watchCount > 0);
                var prefix = what == Transfer ? "bench/accounts/" : "bench/";
                var registers = what == Lease
                    ? new BenchKeys(BenchKeys.NewPrefix(), clientCount, parsed.GetValue(groups), groupsInCluster)
                    : new BenchKeys(prefix, parsed.GetRequiredValue(keys), isInOneGroup ? 1 : parsed.GetValue(groups), groupsInCluster);
                IBenchOperation operation = what switch
                {
                    Decide => new DecideOperation(target, values, parsed.GetValue(randomNames)),
                    Write => new WriteOperation(target, values, registers),
                    Transaction => new TransactionOperation(target, values, registers),
                    Transfer => new TransferOperation((ClientTarget)target, registers),
                    Lease => new LeaseOperation(target, values, registers, LeaseTtl),
                    _ => new ReadOperation(target, values, registers, what == Read ? Consistency.Linearizable : Consistency.Local),
                };
                await using var watching = operation is IWriteOperation writes && watchCount > 0
                    ? new BenchWatches(target, endpoints, writes, registers, values, watchCount)
                    : null;
                if (!IsCompiledAheadOfTime())
                {
                    await run.Error.WriteLineAsync(
                        $"{run.Name}: this is a development build. It is slower than a published one, most of all in the first minutes. To measure what Paxos can do, "
                        + "run the nodes and this command from 'dotnet publish src/Paxos.Node -c Release -o out'.");
                }
                var bench = new LoadBench(endpoints, operation, clientCount, parsed.GetValue(rate), watching);
                run.Terminal.Progress.Show(() => bench.Progress);
                var result = await bench.RunAsync(what, sizeBytes, parsed.GetRequiredValue(total), ct);
                await run.Output.WriteLineAsync(run.Json ? JsonSerializer.Serialize(result, ReportJson.Indented.BenchResult) : result.ToString());
                if (bench.FirstFailure is { } failure)
                    await run.Error.WriteLineAsync($"{run.Name}: {result.Failed} of {result.Total} failed, the first at {failure}");
                return result.Failed == 0 ? ExitCode.Done : ExitCode.Refused;
            });
    }

    private static bool IsCompiledAheadOfTime()
    {
        using var program = new PEReader(File.OpenRead(typeof(BenchCommand).Assembly.Location));
        return program.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size > 0;
    }

    private static ClientTarget ClientOf(ClientRun run, List<(Uri Endpoint, StatusDocument Status)> answers)
    {
        if (answers.Select(answer => $"'{answer.Status.Cluster}'").Distinct().ToList() is { Count: > 1 } names)
            throw new UsageException($"--endpoints: they belong to the clusters {string.Join(" and ", names)}. Choose one with --cluster.");
        var voters = answers.SelectMany(answer => answer.Status.Groups.Take(1)).SelectMany(group => group.Configuration.Voters);
        return new ClientTarget(voters.Select(voter => voter.Address).Distinct(), ClientSystem.SettingsOf(run, answers[0].Endpoint, answers[0].Status));
    }

    // A node that is down from the start would only cause errors, because each client always uses the same node.
    private static async Task<List<(Uri Endpoint, StatusDocument Status)>> AnsweringAsync(
        NodeClient client, ClientRun run, CancellationToken ct)
    {
        var answering = new List<(Uri, StatusDocument)>();
        var silent = new List<string>();
        await foreach (var (endpoint, (_, status, problem)) in SideBySide.AskAsync(run.Endpoints, client.StatusAsync, ct))
        {
            if (status is null)
                silent.Add($"{endpoint.ToText()}: {problem}");
            else
                answering.Add((endpoint, status));
        }
        if (answering.Count == 0)
            throw new UsageException($"--endpoints: {string.Join("; ", silent)}. Is a cluster running ('paxos up')?");
        if (silent.Count > 0)
            await run.Error.WriteLineAsync($"{run.Name}: measured without {string.Join("; ", silent)}");
        return answering;
    }
}
