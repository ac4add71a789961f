using System.Collections.Immutable;
using Paxos.Actors.Users;
using Paxos.Node.Tests.Http;

namespace Paxos.Node.Tests.Users;

public sealed class UserMachineTests
{
    private static readonly User Ann = new() { Name = "ann", TokenHash = Token.Hash("1"), Read = ["a/"] };

    private ImmutableSortedDictionary<string, User> published = UserMachine.Nobody;

    [Fact]
    public void A_change_needs_the_user_that_its_sender_saw_and_can_be_repeated()
    {
        var machine = NewMachine();
        var other = Ann with { Write = ["b"] };
        Assert.True(machine.Apply(new UserChange("ann", null, Ann), default));
        Assert.True(machine.Apply(new UserChange("ann", null, Ann with { Read = ["a/"] }), default));
        Assert.False(machine.Apply(new UserChange("ann", null, other), default));
        Assert.False(machine.Apply(new UserChange("ann", other, null), default));
        Assert.Equal(Ann, published["ann"]);
        Assert.True(machine.Apply(new UserChange("ann", Ann, null), default));
        Assert.Empty(published);
    }

    [Fact]
    public void A_snapshot_has_the_users_of_its_time()
    {
        var machine = NewMachine();
        machine.Apply(new UserChange("ann", null, Ann), default);
        var write = machine.Freeze();
        machine.Apply(new UserChange("ann", Ann, null), default);
        using var snapshot = new MemoryStream();
        write(snapshot);
        snapshot.Position = 0;

        NewMachine().Restore(snapshot);

        Assert.Equal([Ann], published.Values);
    }

    [Fact]
    public async Task A_removed_user_does_not_come_back_while_the_node_reads_its_log_again()
    {
        var directory = new UserDirectory(TimeSpan.FromHours(1), TimeProvider.System);
        directory.Open(new StandInUserLog(directory.NewMachine()));
        await directory.ReadAsync(default);

        var again = directory.NewMachine();
        directory.Open(
            new StandInUserLog(again, catchUp: () => again.Apply(new UserChange("ann", Ann, null), default)));
        again.Apply(new UserChange("ann", null, Ann), default);
        Assert.Null(await directory.FindAsync("ann", _ => true, mayBeRemoved: true, default));
    }

    private UserMachine NewMachine() => new(now => published = now);
}
