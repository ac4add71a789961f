using Paxos.Protocol;
using Paxos.Protocol.Registers;
using Paxos.TestKit.Histories;
using Paxos.Verification.Simulation;

namespace Paxos.Verification.Tests.Simulation;

public sealed class KeySetSimulationTests
{
    [Theory]
    [Trait("Tier", "ci")]
    [InlineData("paxos")]
    [InlineData("raft")]
    public void Transactions_are_linearizable_and_everything_rare_has_happened(string protocol)
    {
        var results = Enumerable.Range(1, 20).Select(seed => LogSimulation.Run(seed, SimulationOptions.DrawWithTransactions(seed) with { Protocol = protocol })).ToList();

        Assert.DoesNotContain(results, result => result.Broken is not null);
        Assert.All(
            [.. KeySetHistory.RareEvents, SessionOwner.EndedAlone],
            rare => Assert.Contains(results, result => result.Sometimes.GetValueOrDefault(rare) > 0));
    }

    [Theory]
    [InlineData("True (True, v) (True, v)", true)]
    [InlineData("True (False, ) (False, )", true)]
    [InlineData("True (True, v) (False, )", false)]
    public void The_check_finds_half_of_an_unanswered_transaction(string read, bool isLinearizable)
    {
        KeySetOperation[] history =
        [
            new(Both(key => new RegisterCommand.Put(key, Value.FromUtf8("v"))), invokedUs: 0),
            new(Both(key => new RegisterCommand.Get(key)), invokedUs: 1) { ReturnedUs = 2, Answer = read },
        ];

        Assert.Equal(isLinearizable, Linearization.Problem(history, KeySetModel.Empty, (state, operation) => state.After(operation), out _) is null);

        static RegisterCommand.Transaction Both(Func<string, RegisterCommand> step) => new(default, new([step("0"), step("1")]), default);
    }
}
