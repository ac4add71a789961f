// An app that is a member, and has a state machine. client.sh builds it against both releases for AppUpgradeTests.
// usage: member SETTINGS    It answers each line of the standard input: a number is a round of calls, and "state" prints its own replicas.
using System.Globalization;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;

var config = ConfigurationFactory.ParseString(args[0]).WithFallback(PaxosExtension.RemotingConfig());
var setup = PaxosSetup.Empty.WithMachine("bank", () => new Bank());
using var system = ActorSystem.Create("bank", BootstrapSetup.Create().WithConfig(config).And(setup));
var paxos = PaxosExtension.For(system);
await paxos.ReadyAsync();
var bank = paxos.StateMachine<Transfer, int>("bank");
while (await Task.Run(Console.ReadLine) is { } line)
{
    var answer = await AnswerAsync(() => line == "state" ? StateAsync() : RoundAsync(int.Parse(line, CultureInfo.InvariantCulture)));
    Console.WriteLine($"answer {answer}");
}

// Each call is safe to repeat. The keyed ones of all earlier rounds are repeated, and other members have made most of them.
async Task<string> RoundAsync(int round)
{
    for (var number = 1; number <= round; number++)
    {
        var once = new RegisterOptions { Condition = Condition.Absent, Ttl = TimeSpan.FromHours(1), IdempotencyKey = $"create {number}" };
        if (await paxos.Register<string>($"orders/{number}").PutAsync("""{"Count":0,"Note":"kept"}""", once) is null)
            return $"order {number} was created twice";
        if (await bank.ApplyAsync(new Transfer(Throws: false), $"pay {number}") != number)
            return $"payment {number} was applied twice";
        try
        {
            return $"command {number} has returned {await bank.ApplyAsync(new Transfer(Throws: true), $"throw {number}")}";
        }
        catch (CommandFailedException)
        {
            // A retry gets the same exception.
        }
    }
    var key = $"orders/{round}";
    await paxos.Register<Order>(key).UpdateAsync(order => order! with { Count = round });
    return Describe((await paxos.Registers.ReadAsync(key))!);
}

// A member reads its own replica, after it has caught up.
async Task<string> StateAsync()
{
    var accounts = await bank.QueryAsync((Bank replica) => replica.Current);
    var orders = (await paxos.Registers.RangeAsync("orders/")).Items.Select(item => $"{item.Version} {Describe(item)}");
    var stopped = paxos.Status.Groups.Count(group => group.IsStopped);
    return $"stopped {stopped}, withdrawn {accounts.Withdrawn}, deposited {accounts.Deposited}: {string.Join(", ", orders)}";
}

static string Describe(RegisterItem item) => $"{Encoding.UTF8.GetString(item.Value.Span)} {(item.Ttl is null ? "stays" : "expires")}";

// Calls fail while the leader changes.
static async Task<string> AnswerAsync(Func<Task<string>> call)
{
    using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
    while (true)
    {
        try
        {
            return await call();
        }
        catch (PaxosException e) when (e is NotAppliedException or OutcomeUnknownException)
        {
            Console.Error.WriteLine(e.Message);
            await pause.WaitForNextTickAsync();
        }
    }
}

sealed record Order(int Count);

sealed record Transfer(bool Throws);

sealed record Accounts(int Withdrawn, int Deposited);

sealed class Bank() : StateMachine<Accounts, Transfer, int>(new Accounts(0, 0))
{
    public Accounts Current => State;

    public override int Apply(Transfer command, in Context context)
    {
        State = State with { Withdrawn = State.Withdrawn + 1 };
        Notify("withdrawn", State.Withdrawn);
        if (command.Throws)
            throw new InvalidOperationException("The transfer fails halfway.");
        State = State with { Deposited = State.Deposited + 1 };
        return State.Deposited;
    }
}
