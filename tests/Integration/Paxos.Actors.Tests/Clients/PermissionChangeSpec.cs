using Paxos.Actors.Reception;
using Paxos.Actors.Registers;
using Paxos.Actors.Users;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Clients;

public sealed class PermissionChangeSpec
{
    private static readonly User Ann = new() { Name = "ann", Write = ["a/", "b/"] };

    [Theory]
    [InlineData("b/x", "put", false)]
    [InlineData("b/x", "transaction", false)]
    [InlineData("b/x", "put as an admin", false)]
    [InlineData("b/x", "put by another admin", true)]
    [InlineData("a/x", "put", true)]
    public Task A_late_forbidden_key_ends_its_session(string key, string write, bool isKept) => VirtualTime.RunAsync(async () =>
    {
        var users = new UserDirectory(TimeSpan.FromHours(1), VirtualTime.Clock);
        await using var cluster = await SimulatedCluster.StartAsync(
            nodes: 1, "paxos.registers.groups = 2", PaxosSetup.Empty.WithUsers(users));
        var registers = (ReplicatedRegisters)cluster["a"].Registers;
        var before = write is "put as an admin" ? Ann with { Admin = [""] } : Ann;
        await users.ChangeAsync(new UserChange("ann", null, before), default);
        // The node that takes these calls has not learned of the change.
        var late = new ReplicatedRegisters(registers.Calls, command => RegisterAccess.Authorize(before, command));
        var session = await late.CreateSessionAsync(timeoutMs: 3_600_000, default);
        await late.PutAsync("a/own", "1"u8.ToArray(), new() { Session = session });
        var narrowed = Ann with { Write = ["a/"] };
        Assert.True(await users.ChangeAsync(new UserChange("ann", before, narrowed), default));
        await RegisterAccess.CloseForbiddenSessionsAsync(narrowed, registers, default);

        await (write is "transaction"
            ? (Task)late.TransactAsync(new() { Then = [RegisterStep.Put(key, "1"u8.ToArray(), session: session)] })
            : (write is "put by another admin" ? registers : late).PutAsync(key, "1"u8.ToArray(), new() { Session = session }));
        Assert.NotNull(await registers.ReadAsync(key));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));

        Assert.Equal((isKept, isKept), (await registers.ReadAsync(key) is not null, await registers.ReadAsync("a/own") is not null));
    });
}
