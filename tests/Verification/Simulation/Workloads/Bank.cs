using System.Collections.Immutable;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Verification.Simulation;

internal sealed record MoneyTransfer(ulong Number, int From, int To, ulong Amount);

/// <summary>A state machine as an app writes it. The total amount of money never changes.</summary>
internal sealed class Bank()
    : StateMachine<ImmutableArray<ulong>, MoneyTransfer, bool>([.. Enumerable.Repeat(Total / Accounts, Accounts)], new BalancesCodec())
{
    public const int Accounts = 4;
    public const ulong Total = 100 * Accounts;

    public IReadOnlyList<ulong> Balances => State;

    /// <exception cref="OverflowException">The account has too little, and the rules undo the first half of the transfer.</exception>
    public override bool Apply(MoneyTransfer command, in Context context)
    {
        if (State[command.From] < command.Amount && !context.Rules.FailuresAreUndone)
            return false;
        State = State.SetItem(command.To, State[command.To] + command.Amount);
        State = State.SetItem(command.From, checked(State[command.From] - command.Amount));
        return true;
    }
}

internal sealed class BalancesCodec : ICodec<ImmutableArray<ulong>>
{
    public ReadOnlyMemory<byte> Encode(ImmutableArray<ulong> value)
    {
        var writer = new CanonicalWriter();
        foreach (var balance in value)
            writer.Number(balance);
        return writer.Written.ToArray();
    }

    public ImmutableArray<ulong> Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CanonicalReader(bytes.Span);
        var balances = new ulong[Bank.Accounts];
        for (var account = 0; account < balances.Length; account++)
            balances[account] = reader.Number();
        return [.. balances];
    }
}

internal sealed class TransferCodec : ICodec<MoneyTransfer>
{
    public ReadOnlyMemory<byte> Encode(MoneyTransfer value)
    {
        var writer = new CanonicalWriter();
        writer.Number(value.Number);
        writer.Number((ulong)value.From);
        writer.Number((ulong)value.To);
        writer.Number(value.Amount);
        return writer.Written.ToArray();
    }

    public MoneyTransfer Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CanonicalReader(bytes.Span);
        return new MoneyTransfer(reader.Number(), (int)reader.Number(), (int)reader.Number(), reader.Number());
    }
}

internal sealed class HappenedCodec : ICodec<bool>
{
    public ReadOnlyMemory<byte> Encode(bool value) => new[] { value ? (byte)1 : (byte)0 };

    public bool Decode(ReadOnlyMemory<byte> bytes) => bytes.Span[0] == 1;
}
