using System.Text.Json.Serialization;
using Microsoft.Extensions.Options;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Tests;

/// <summary>One refusal names each member that is to blame, and no other.</summary>
public sealed class AllRefusalsTests
{
    [Fact]
    public void WithMachine_lists_the_problems_of_the_state_the_fields_the_commands_and_the_results()
    {
        var refusal = Assert.Throws<ArgumentException>(() => PaxosSetup.Empty.WithMachine("m", () => new Ordinary(null)));

        string[] named =
        [
            "JSON loses Ledger.Names", "JSON loses Ledger.Sums", "'State.Names' has the type List", "'State.Sums' has the type List",
            "[NoUndo] on Ordinary", "'limits' has the type IOptions", "cannot read Order", "the items of a tuple",
        ];
        Assert.All(named, words => Assert.Contains(words, refusal.Message, StringComparison.Ordinal));
    }

    [Fact]
    public void A_state_whose_list_grows_in_a_round_trip_is_refused()
    {
        Action[] machines = [Add<int>, Add<string>];

        Assert.All(machines, add => Assert.Contains(
            "the number of items in Team.Admins", Assert.Throws<ArgumentException>(add).Message, StringComparison.Ordinal));

        static void Add<T>() => PaxosSetup.Empty.WithMachine("m", () => new Teams<T>());
    }

    [Fact]
    public void A_write_that_changes_only_a_private_setter_blames_that_property()
    {
        var refusal = Assert.Throws<ArgumentException>(() => RegisterCodec.For<Cart>().Encode(new Cart().Paid()));

        Assert.Contains("Cart.IsPaid", refusal.Message, StringComparison.Ordinal);
    }

    private sealed class Team<T>
    {
        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public List<T> Admins { get; } = [default!];
    }

    [NoUndo]
    private sealed class Teams<T>() : StateMachine<Team<T>, int, int>(new())
    {
        public override int Apply(int command, in Context context) => command;
    }

    private sealed class Cart
    {
        public List<string> Items { get; } = [];

        public bool IsPaid { get; private set; }

        public Cart Paid()
        {
            IsPaid = true;
            return this;
        }
    }

    private sealed class Ledger
    {
        public List<string> Names { get; } = [];

        public List<string> Sums { get; } = [];
    }

    private abstract record Order;

    private sealed class Ordinary(IOptions<Ledger>? limits) : StateMachine<Ledger, Order, (int, int)>(new())
    {
        public override (int, int) Apply(Order command, in Context context) => (limits is null ? 0 : 1, 0);
    }
}
