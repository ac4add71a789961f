using System.Buffers.Binary;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;

namespace Paxos.Verification.Simulation;

/// <summary>Two state machines on one log: the registers, and a <see cref="Bank"/> behind the adapter for apps.</summary>
internal sealed class TwoMachines(NodeId node, SimulatedGroup group, Release release) : IStateMachine
{
    // The first byte of each command to the bank. No register command begins with it.
    private const byte OfBank = 0xFF;
    private static readonly TransferCodec Transfers = new();

    private readonly RegisterMachine registers = new();
    private readonly MachineAdapter<MoneyTransfer, bool> bank = new(new Bank(), Transfers, new HappenedCodec());

    public ulong DueMs => registers.DueMs;

    public int NewestVersion => release.NewestVersion;

    public int Version { get; private set; }

    public void UseVersion(int version)
    {
        group.Versions.Migrating(node, Version, version, release);
        Version = version;
    }

    public static Value Encode(MoneyTransfer transfer) => new((byte[])[OfBank, .. Transfers.Encode(transfer).Span]);

    public void Apply(in Context context, Value command, IOutput output)
    {
        if (!IsOfBank(command, out var inner))
        {
            group.Machines.Applying(command, context.Index);
            registers.Apply(context, command, output);
            return;
        }
        if (release.LacksCodec && context.Index % 4 == 0)
            throw new UndecodableCommandException(new FormatException("This release does not know the command."));
        var heard = new Heard(output);
        try
        {
            bank.Apply(context, inner, heard);
        }
        catch (OverflowException)
        {
            heard.Result(new Value(new HappenedCodec().Encode(false)));
        }
        group.Bank.Applied(node, Transfers.Decode(inner.Bytes), context.Index, heard.Happened, (Bank)bank.Machine);
    }

    public void OnSessionOpened(ulong session, ulong timeoutMs, in Context context, IOutput output)
    {
        group.Machines.SessionOpened(session, timeoutMs);
        registers.OnSessionOpened(session, timeoutMs, context, output);
        bank.OnSessionOpened(session, timeoutMs, context, output);
    }

    public void OnSessionClosed(ulong session, in Context context, IOutput output)
    {
        group.Machines.SessionClosed(session);
        registers.OnSessionClosed(session, context, output);
        bank.OnSessionClosed(session, context, output);
    }

    public void OnTime(in Context context, IOutput output) => registers.OnTime(context, output);

    public Value Query(Value question) => registers.Query(question);

    public ISnapshotView Freeze() => new View(bank.Freeze(), registers.Freeze());

    public void Restore(Stream snapshot)
    {
        var length = new byte[sizeof(int)];
        snapshot.ReadExactly(length);
        var ofBank = new byte[BinaryPrimitives.ReadInt32LittleEndian(length)];
        snapshot.ReadExactly(ofBank);
        bank.Restore(new MemoryStream(ofBank));
        registers.Restore(snapshot);
    }

    private static bool IsOfBank(Value command, out Value inner)
    {
        var isOfBank = command.Bytes.Span[0] == OfBank;
        inner = isOfBank ? new Value(command.Bytes[1..]) : command;
        return isOfBank;
    }

    private sealed class Heard(IOutput output) : IOutput
    {
        public bool Happened { get; private set; }

        public void Result(Value result)
        {
            Happened = result.Bytes.Span[0] == 1;
            output.Result(result);
        }

        public void Notify(string topic, Value notification) => output.Notify(topic, notification);
    }

    private sealed class View(ISnapshotView bank, ISnapshotView registers) : ISnapshotView
    {
        public void Write(Stream snapshot)
        {
            var ofBank = new MemoryStream();
            bank.Write(ofBank);
            var length = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32LittleEndian(length, (int)ofBank.Length);
            snapshot.Write(length);
            snapshot.Write(ofBank.ToArray());
            registers.Write(snapshot);
        }
    }
}
