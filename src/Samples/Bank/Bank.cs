using System.Collections.Immutable;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Samples.Bank;

/// <summary>The command of the bank. It is sent and stored as JSON.</summary>
/// <param name="MayOverdraw">Added in version 1, so <see cref="Bank.VersionOf"/> asks for that version if it is set.</param>
public sealed record Transfer(string From, string To, long Amount, bool MayOverdraw = false);

/// <summary>
/// A state machine that moves money between accounts. Every node has its own copy, and applies the same transfers in the same order. So the
/// result of a transfer must depend only on the accounts and the transfer itself.
/// </summary>
/// <param name="newestVersion">0 stands for the first release of the bank. Version 1 adds overdrafts.</param>
public sealed class Bank(int newestVersion = 1)
    : StateMachine<ImmutableDictionary<string, long>, Transfer, long>(OpeningBalances()), IVersionedMachine<Transfer>
{
    public const long Total = Accounts * Each;

    /// <summary>How far an overdraft may take a balance below zero.</summary>
    public const long Overdraft = 100;

    private const int Accounts = 10;
    private const long Each = 1000;

    // The version that is in force in the log. It may be lower than the newest one of this node.
    private int version;

    /// <summary>The balances, for queries. They are sorted, so that the order is the same on all nodes.</summary>
    public ImmutableSortedDictionary<string, long> Balances => State.ToImmutableSortedDictionary(StringComparer.Ordinal);

    public int NewestVersion => newestVersion;

    /// <summary>An overdraft is refused until all nodes have version 1.</summary>
    public int VersionOf(Transfer command) => command.MayOverdraw ? 1 : 0;

    public void UseVersion(int version) => this.version = version;

    public static string NameOf(int account) => $"account-{account}";

    public static string AnyName(Random random) => NameOf(random.Next(Accounts));

    /// <summary>
    /// Returns why the transfer is invalid, or null. It is called before the transfer is proposed, and cannot see the accounts.
    /// </summary>
    public override string? Refuse(Transfer command) => command.Amount > 0 ? null : "The amount must be 1 or more.";

    /// <summary>
    /// Returns the new balance of the account that pays. An exception is a result too, and must be the same on every node.
    /// </summary>
    public override long Apply(Transfer command, in Context context)
    {
        var left = BalanceOf(command.From) - command.Amount;
        if (left < (version >= 1 && command.MayOverdraw ? -Overdraft : 0))
            throw new InvalidOperationException($"{command.From} has {BalanceOf(command.From)}, which is less than {command.Amount}.");
        var received = BalanceOf(command.To);
        if (command.From != command.To)
            State = State.SetItem(command.From, left).SetItem(command.To, received + command.Amount);
        return BalanceOf(command.From);
    }

    private static ImmutableDictionary<string, long> OpeningBalances() =>
        Enumerable.Range(0, Accounts).ToImmutableDictionary(NameOf, _ => Each);

    private long BalanceOf(string account) => State.TryGetValue(account, out var balance)
        ? balance
        : throw new InvalidOperationException($"There is no {account}.");
}
