using System.Collections.Immutable;
using System.Text.Json;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Samples.Bank;

/// <summary>The command of the bank. It is sent and stored as JSON.</summary>
/// <param name="MayOverdraw">Added in version 1. An older release would ignore it, and refuse a transfer that the others make.</param>
public sealed record Transfer(string From, string To, long Amount, bool MayOverdraw = false);

/// <summary>
/// A state machine that moves money between accounts. Every node has its own copy, and applies the same transfers in the same order. So the
/// result of a transfer must depend only on the accounts and the transfer itself.
/// </summary>
/// <param name="newestVersion">0 stands for the first release of the bank. Version 1 adds overdrafts.</param>
public sealed class Bank(int newestVersion = 1) : StateMachine<Transfer, long>, IVersionedMachine<Transfer>
{
    public const long Total = Accounts * Each;

    /// <summary>How far an overdraft may take a balance below zero.</summary>
    public const long Overdraft = 100;

    private const int Accounts = 10;
    private const long Each = 1000;

    // Immutable, so that a snapshot does not change while transfers go on. Sorted, so that the order is the same on all nodes.
    private ImmutableSortedDictionary<string, long> balances =
        Enumerable.Range(0, Accounts).ToImmutableSortedDictionary(NameOf, _ => Each, StringComparer.Ordinal);

    // The version that is in force in the log. It may be lower than the newest one of this node.
    private int version;

    /// <summary>The balances, for queries. A transfer does not change this dictionary, but replaces it by a new one.</summary>
    public ImmutableSortedDictionary<string, long> Balances => balances;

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
            balances = balances.SetItem(command.From, left).SetItem(command.To, received + command.Amount);
        return BalanceOf(command.From);
    }

    public override Action<Stream> Freeze()
    {
        var frozen = balances;
        return snapshot => JsonSerializer.Serialize(snapshot, frozen);
    }

    public override void Restore(Stream snapshot) =>
        balances = JsonSerializer.Deserialize<Dictionary<string, long>>(snapshot)!.ToImmutableSortedDictionary(StringComparer.Ordinal);

    private long BalanceOf(string account) => balances.TryGetValue(account, out var balance)
        ? balance
        : throw new InvalidOperationException($"There is no {account}.");
}
