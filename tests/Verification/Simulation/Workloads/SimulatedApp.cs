using System.Globalization;
using Paxos.Protocol;
using Paxos.Protocol.Registers;
using Paxos.TestKit.Histories;

namespace Paxos.Verification.Simulation;

/// <summary>
/// An app that moves money and uses registers, one call at a time. If the outcome of a call is unknown, it may retry at another node under
/// the same idempotency key.
/// </summary>
internal sealed class SimulatedApp(int number, LogSimulation world)
{
    // New keys keep each history short enough for the search.
    private const long KeyForUs = 500_000;
    private const int MaxTries = 3;
    private readonly Random random = world.Random;

    private readonly Queue<(RegisterOperation First, long AtUs)> uses = [];

    public void Begin() => world.Schedule.In(Pause(), Call);

    public static void Write(LogSimulation world, SimulatedNode node, Action done)
    {
        var operation = world.History.Begin($"last/{node.Id}", RegisterAction.Put);
        node.Front!.Submit(new RegisterCommand.Put(operation.Key, Text(operation)).Encode(), null, (outcome, value) =>
        {
            Record(world, operation, outcome, value);
            if (outcome == Outcome.Done)
                done();
        });
    }

    public static void Read(LogSimulation world, SimulatedNode node, Action done) =>
        Read(world, node, $"last/{node.Id}", (outcome, _) =>
        {
            if (outcome == Outcome.Done)
                done();
        });

    private void Call()
    {
        if (world.IsCalm)
            return;
        var node = world.LongFaults.IsQuiet ? null : Node();
        if (node is null)
        {
            Next();
            return;
        }
        if (uses.TryPeek(out var use) && use.AtUs <= world.Schedule.NowUs)
        {
            uses.Dequeue();
            SubmitKeyed(node, world.History.Again(use.First), use.First, 1);
            return;
        }
        // 5 is the command with an idempotency key. Long faults need many of them.
        switch (world.Options.LongFaultEvery is not null && random.Next(2) == 0 ? 5 : random.Next(11))
        {
            case 0 or 1:
                Read(node, Key('r'), (_, _) => Next());
                break;
            case 2:
                Submit(node, world.History.Begin(Key('r'), RegisterAction.Put));
                break;
            case 3:
                Submit(node, world.History.Begin(Key('r'), RegisterAction.Delete));
                break;
            case 4:
                Submit(node, world.History.Begin(Key('r'), RegisterAction.Put, condition: 0));
                break;
            case 5:
                var keyed = world.History.Begin(Key('r'), RegisterAction.Put);
                SubmitKeyed(node, keyed, keyed, 1);
                break;
            case 6:
                var ttl = (ulong)random.Next(20, 600);
                Put(node, world.History.Begin($"{MachineChecker.Expiring}{ttl}/{number}", RegisterAction.Put), ttl);
                break;
            case 7:
                MoveMoney(node);
                break;
            default:
                Count(node);
                break;
        }
    }

    private void Count(SimulatedNode node) => Read(node, Key('c'), (outcome, read) =>
    {
        if (outcome != Outcome.Done || !node.IsUp || node.Front is null)
        {
            Next();
            return;
        }
        var operation = world.History.Begin(read.Key, RegisterAction.Put, read.Version, counts: read.Read);
        node.Front.Submit(Command(operation).Encode(), null, (ended, value) =>
        {
            Record(world, operation, ended, value);
            world.History.Counted(operation, ended);
            Next();
        });
    });

    private void Read(SimulatedNode node, string key, Action<Outcome, RegisterOperation> ended) => Read(world, node, key, ended);

    private static void Read(LogSimulation world, SimulatedNode node, string key, Action<Outcome, RegisterOperation> ended)
    {
        var operation = world.History.Begin(key, RegisterAction.Get);
        node.Front!.Read(key, (outcome, value) =>
        {
            Record(world, operation, outcome, value);
            ended(outcome, operation);
        });
    }

    private void Submit(SimulatedNode node, RegisterOperation operation) => node.Front!.Submit(Command(operation).Encode(), null, (outcome, value) =>
    {
        Record(world, operation, outcome, value);
        Next();
    });

    private void Put(SimulatedNode node, RegisterOperation operation, ulong ttlMs) =>
        node.Front!.Submit(new RegisterCommand.Put(operation.Key, Text(operation), null, ttlMs).Encode(), null, (_, _) => Next());

    private void MoveMoney(SimulatedNode node)
    {
        var from = random.Next(Bank.Accounts);
        var to = (from + random.Next(1, Bank.Accounts)) % Bank.Accounts;
        var transfer = new MoneyTransfer(world.Bank.NextNumber(), from, to, (ulong)random.Next(1, 100));
        node.Front!.Submit(TwoMachines.Encode(transfer), null, (outcome, value) =>
        {
            world.Bank.Told(transfer, outcome, value);
            Next();
        });
    }

    private void SubmitKeyed(SimulatedNode node, RegisterOperation operation, RegisterOperation first, int tries)
    {
        var key = string.Create(CultureInfo.InvariantCulture, $"key {first.Number}");
        var begunMs = (ulong)world.Schedule.NowUs / 1000;
        if (tries == 1)
            world.Groups[0].Machines.Asked(operation.Value!);
        node.Front!.Submit(Command(operation).Encode(), key, (outcome, value) =>
        {
            if (outcome == Outcome.Done)
                world.Groups[0].Machines.Told(key, value, begunMs);
            if (outcome == Outcome.Unknown && tries < MaxTries && !world.IsCalm && MayAskAgain(operation))
            {
                world.Schedule.In(Pause(), () => Again(operation, first, tries));
                return;
            }
            // An earlier try may have been applied, so the refusal of this one proves nothing.
            Record(world, operation, outcome == Outcome.NotApplied && tries > 1 ? Outcome.Unknown : outcome, value);
            world.Marks.Hit(tries > 1 && outcome == Outcome.Done, LogMarks.AskedAgain);
            if (outcome == Outcome.Done)
                UseAgain(operation, first);
            Next();
        });
    }

    private void Again(RegisterOperation operation, RegisterOperation first, int tries)
    {
        if (Node() is { } other && MayAskAgain(operation))
            SubmitKeyed(other, operation, first, tries + 1);
        else
            Next();
    }

    // The log takes a retry for a new command after it has forgotten the key. A copy may also wait at a paused leader.
    private bool MayAskAgain(RegisterOperation operation) =>
        world.Options.LongFaultEvery is null || world.Schedule.NowUs - operation.InvokedUs < KeepUs / 4;

    private long KeepUs => (long)world.Options.Sessions.IdempotencyKeep.TotalMicroseconds;

    // Reuses the key when the log should have forgotten it. The log may still know the key, because its time is slower than the clock.
    private void UseAgain(RegisterOperation operation, RegisterOperation first)
    {
        if (operation != first)
        {
            var isKept = operation.Version == first.Version;
            world.Marks.Hit(isKept ? LogMarks.KeyStillKept : LogMarks.KeyUsedAgain);
            if (isKept)
                world.History.Withdraw(operation);
        }
        else if (world.Options.LongFaultEvery is not null)
        {
            uses.Enqueue((first, world.Schedule.NowUs + KeepUs));
        }
    }

    private static void Record(LogSimulation world, RegisterOperation operation, Outcome outcome, Value value)
    {
        if (outcome == Outcome.Done)
            world.History.Return(operation, value);
        else if (outcome == Outcome.NotApplied)
            world.History.Withdraw(operation);
    }

    private static RegisterCommand Command(RegisterOperation operation) => operation.Action == RegisterAction.Delete
        ? new RegisterCommand.Delete(operation.Key, operation.Condition)
        : new RegisterCommand.Put(operation.Key, Text(operation), operation.Condition);

    private static Value Text(RegisterOperation operation) => Value.FromUtf8(operation.Value!);

    private SimulatedNode? Node()
    {
        var up = world.Nodes.FindAll(node => node.Front is not null && !node.IsPaused && (world.LongFaults.Called ?? node) == node);
        return up.Count == 0 ? null : up[random.Next(up.Count)];
    }

    private string Key(char kind) => string.Create(
        CultureInfo.InvariantCulture, $"{kind}{random.Next(2)}/{world.Schedule.NowUs / KeyForUs}");

    private void Next() => world.Schedule.In(Pause(), Call);

    private long Pause() => (long)(world.Options.CallEvery.TotalMicroseconds * world.Options.Callers * 2 * random.NextDouble());
}
