using Paxos.Samples.Bank;

namespace Paxos.Samples.Tests;

public sealed class BankTests
{
    [Fact]
    [Trait("Tier", "ci")]
    public async Task No_money_is_lost_or_made_while_its_nodes_are_killed()
    {
        var printed = await SampleProgram.RunAsync(typeof(Bank.Bank).Assembly);
        Assert.Contains($"The sum is {Bank.Bank.Total}, as it was, on all nodes.", printed, StringComparison.Ordinal);
        foreach (var id in (string[])["a", "b", "c"])
            Assert.Contains($"Node {id} was killed, the others went on, and it is back.", printed, StringComparison.Ordinal);
        var overdrafts = printed.Split('\n').Where(line => line.Contains("an overdraft there was", StringComparison.Ordinal)).ToList();
        Assert.Equal(3, overdrafts.Count);
        Assert.All(overdrafts[..2], line => Assert.Contains("not accepted: The command needs version 1", line, StringComparison.Ordinal));
        Assert.Contains("there was accepted", overdrafts[2], StringComparison.Ordinal);
    }

    [Fact]
    public void An_overdraft_needs_version_1_and_has_a_limit()
    {
        var (bank, overdraft) = (new Bank.Bank(), new Transfer("account-0", "account-1", 1050, MayOverdraw: true));
        Assert.Equal((1, 0), (bank.VersionOf(overdraft), bank.VersionOf(overdraft with { MayOverdraw = false })));
        Assert.Throws<InvalidOperationException>(() => bank.Apply(overdraft, default));
        bank.UseVersion(1);
        Assert.Equal(-50, bank.Apply(overdraft, default));
        Assert.Throws<InvalidOperationException>(() => bank.Apply(overdraft with { Amount = 51 }, default));
    }

    [Fact]
    public void Nobody_gives_more_than_they_have()
    {
        var bank = new Bank.Bank();
        Assert.Equal(400, bank.Apply(new Transfer("account-0", "account-1", 600), default));
        Assert.Throws<InvalidOperationException>(() => bank.Apply(new Transfer("account-0", "account-1", 401), default));
        Assert.Throws<InvalidOperationException>(() => bank.Apply(new Transfer("account-0", "nobody", 1), default));
        Assert.Equal((400, 1600), (bank.Balances["account-0"], bank.Balances["account-1"]));
        Assert.NotNull(bank.Refuse(new Transfer("account-0", "account-1", 0)));
    }

    [Fact]
    public void A_bank_is_its_snapshot_and_the_snapshot_stays_as_it_was()
    {
        var bank = new Bank.Bank();
        bank.Apply(new Transfer("account-0", "account-1", 600), default);
        var write = bank.Freeze();
        bank.Apply(new Transfer("account-0", "account-1", 100), default);
        using var snapshot = new MemoryStream();
        write(snapshot);
        snapshot.Position = 0;
        var other = new Bank.Bank();
        other.Restore(snapshot);
        Assert.Equal((400, 1600), (other.Balances["account-0"], other.Balances["account-1"]));
        Assert.Equal(Bank.Bank.Total, other.Balances.Values.Sum());
    }
}
