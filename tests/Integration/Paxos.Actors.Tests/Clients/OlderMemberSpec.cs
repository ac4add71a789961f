using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Clients;

public sealed class OlderMemberSpec
{
    [Fact]
    public Task A_member_that_cannot_decode_an_attempt_is_reported_as_lacking_the_rules() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        // This is the answer of release 0.5.0.
        var failed = CallFailure.ToProto(new FormatException("no such command"));
        var member = new FakeMember(cluster, "old") { Answer = call => new() { Id = call.Id, Failed = failed } };
        member.Leader = member.Address;
        var client = cluster.StartApp("app", """paxos.client { system = app, contacts = ["old:1"] }""");

        var refusal = await Assert.ThrowsAsync<NotAppliedException>(
            () => client.Registers.TransactAsync(_ => Task.CompletedTask, new() { IdempotencyKey = "once" }));

        Assert.Contains("log rules 14", refusal.Message, StringComparison.Ordinal);
        Assert.Single(member.Got);
    });
}
