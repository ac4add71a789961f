using System.Globalization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.StateMachines;

namespace Paxos.Samples.Bank;

/// <summary>
/// One node of the bank, in a process of its own, with clients that transfer money. It reports its progress on standard output, and reads
/// commands from standard input. <c>overdraw</c> tries an overdraft, <c>stop</c> ends the clients, and <c>audit</c> prints all balances.
/// </summary>
internal sealed class BankNode(IReplicatedMachine<Transfer, long> bank)
{
    private const int Clients = 4;
    private const int MaxAmount = 200;

    // The pause between two transfers of a client. It leaves some CPU time for a node that restarts.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private volatile bool isStopping;
    private int done;
    private int refused;
    private int notApplied;
    private int unknown;

    public static async Task RunAsync(string id, int version, string directory, IReadOnlyList<int> ports)
    {
        // The state machine must be set up before the start. The app later gets it by the same name.
        var setup = PaxosSetup.Empty.WithMachine("bank", () => new Bank(version));
        // Akka.Remote logs an error when a node is killed, but here that is expected.
        var quiet = new LogFilterBuilder().ExcludeMessageContaining("Disassociated").Build();
        using var system = ActorSystem.Create("bank", BootstrapSetup.Create().WithConfig(Settings(id, directory, ports)).And(setup).And(quiet));
        var bank = PaxosExtension.For(system).StateMachine<Transfer, long>("bank");
        // SIGTERM ends the actor system, while the work may still wait for its input.
        await await Task.WhenAny(Task.Run(new BankNode(bank).WorkAsync), system.WhenTerminated);
        await system.Terminate();
    }

    private async Task WorkAsync()
    {
        var clients = Enumerable.Range(0, Clients).Select(_ => Task.Run(TransferAsync)).ToArray();
        // The input ends when the process that started this node has ended.
        while (await Console.In.ReadLineAsync() is { } order)
        {
            if (order == "overdraw")
            {
                await OverdrawAsync();
                continue;
            }
            isStopping = true;
            await Task.WhenAll(clients);
            if (order == "audit")
                await AuditAsync();
            else
                Say($"stopped: {done} transfers done, {refused} refused for lack of money, {notApplied} not applied, {unknown} unknown");
        }
        isStopping = true;
        await Task.WhenAll(clients);
    }

    private async Task TransferAsync()
    {
        while (!isStopping)
        {
            var transfer = new Transfer(Bank.AnyName(Random.Shared), Bank.AnyName(Random.Shared), Random.Shared.Next(1, MaxAmount));
            try
            {
                await bank.ApplyAsync(transfer);
                Say(string.Create(CultureInfo.InvariantCulture, $"done {Interlocked.Increment(ref done)}"));
            }
            catch (CommandFailedException)
            {
                // The state machine has refused the transfer, because there was not enough money.
                Interlocked.Increment(ref refused);
            }
            catch (OutcomeUnknownException)
            {
                // The transfer may have happened, or may still happen. It happens at most once, so the sum stays the same. An app that must
                // know the outcome can query the bank, or give each transfer an idempotency key and send it again.
                Interlocked.Increment(ref unknown);
            }
            catch (PaxosException)
            {
                // The transfer was certainly not applied, because there is no leader at the moment, or this node has just started.
                Interlocked.Increment(ref notApplied);
            }
            await Task.Delay(Pause);
        }
    }

    private async Task OverdrawAsync()
    {
        try
        {
            await bank.ApplyAsync(new Transfer(Bank.NameOf(0), Bank.NameOf(1), Amount: 1, MayOverdraw: true));
            Say("overdraft accepted.");
        }
        catch (CommandFailedException e)
        {
            Say($"overdraft accepted, but it is too large: {e.Message}");
        }
        catch (PaxosException e)
        {
            Say($"overdraft not accepted: {e.Message}");
        }
    }

    private async Task AuditAsync()
    {
        try
        {
            // The query is linearizable, so it sees every acknowledged transfer of every node.
            var balances = await bank.QueryAsync((Bank bank) => bank.Balances);
            Say($"audit {string.Join(' ', balances.Select(account => string.Create(CultureInfo.InvariantCulture, $"{account.Key}={account.Value}")))}");
        }
        catch (NotAppliedException e)
        {
            Say($"no audit: {e.Message}");
        }
    }

    private static void Say(string what) => Console.WriteLine($"bank: {what}");

    private static Config Settings(string id, string directory, IReadOnlyList<int> ports) => ConfigurationFactory.ParseString($$"""
        akka {
          # Warnings about a node that is down would mix with the sample's own lines.
          loglevel = ERROR
          stdout-loglevel = ERROR
          actor.provider = remote
          remote.dot-netty.tcp {
            hostname = "127.0.0.1"
            port = {{ports[id[0] - 'a']}}
          }
        }
        paxos {
          node = {{id}}
          data-dir = "{{directory.Replace('\\', '/')}}/{{id}}"
          # Small values, so that the short run of this sample includes snapshots and restarts from them.
          log.snapshot-every-slots = 200
          log.retain-slots = 100
          {{string.Join('\n', ports.Select((port, i) => $"members.{(char)('a' + i)}.address = \"127.0.0.1:{port}\""))}}
        }
        """).WithFallback(PaxosExtension.RemotingConfig());
}
