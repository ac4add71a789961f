using Akka.Actor;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Campaign;

/// <summary>
/// In each process, one actor writes registers of its own through a <see cref="PaxosGateway"/>. A write that was given up must not take
/// effect after a later call of that actor.
/// </summary>
internal sealed class SenderOrder(World world)
{
    private readonly List<OwnRegister> registers = [];
    private int lastValue;

    /// <summary>Starts the actor of a process, and returns the action for one round of its calls.</summary>
    public Func<Task> Start(Client client)
    {
        var actor = client.System.ActorOf(Props.Create(() => new SenderActor(client.Paxos)).WithDeploy(Deploy.Local));
        // They may be in different groups.
        OwnRegister[] own = [new($"order/{registers.Count}"), new($"order/{registers.Count + 1}")];
        registers.AddRange(own);
        var sender = new Sender(client, actor);
        return async () =>
        {
            var register = client.Random.Pick(own);
            await ReadAsync(sender, register);
            if (await WriteAsync(sender, register) == Outcome.Unknown)
                await (client.Random.Chance(0.5) ? WriteAsync(sender, register) : ReadAsync(sender, register));
        };
    }

    public async Task CheckAsync(PaxosExtension node)
    {
        foreach (var register in registers)
            Check(register, (await node.Register<int>(register.Key).ReadAsync())?.Value ?? 0);
    }

    private async Task ReadAsync(Sender sender, OwnRegister register)
    {
        if (await CallAsync(sender, new Get<int>(register.Key)) is not (Outcome.Answered, var reply))
            return;
        var value = (reply as GetSuccess<int>)?.Value ?? 0;
        Check(register, value);
        register.Settle(value, world.Era);
    }

    private async Task<Outcome> WriteAsync(Sender sender, OwnRegister register)
    {
        var (value, random) = (++lastValue, sender.Client.Random);
        var key = random.Chance(0.5) ? $"order-{value}" : null;
        register.Possible.Add(value);
        var (outcome, _) = await CallAsync(sender, random.Chance(0.3)
            ? new Transact(new() { Then = [RegisterStep.Put(register.Key, Codecs.For<int>().Encode(value))] }) { IdempotencyKey = key }
            : new Put<int>(register.Key, value) { Options = new() { IdempotencyKey = key } });
        if (outcome == Outcome.Answered)
            register.Settle(value, world.Era);
        else if (outcome == Outcome.Refused)
            register.Possible.Remove(value);
        return outcome;
    }

    private async Task<(Outcome, GatewayReply)> CallAsync(Sender sender, GatewayCall call)
    {
        var (era, client) = (world.Era, sender.Client);
        var done = new TaskCompletionSource<GatewayReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        sender.Actor.Tell(call with { Request = done }, ActorRefs.NoSender);
        var isReplaced = client.Random.Chance(0.5) && await Task.WhenAny(done.Task, client.DelayAsync(0.02, 0.3)) != done.Task;
        if (isReplaced)
            sender.Actor.Tell(new ReplaceGateway(), ActorRefs.NoSender);
        var reply = await done.Task;
        if (reply is RequestFailed failed)
        {
            if (failed.Cause is not (NotAppliedException or SessionExpiredException or OutcomeUnknownException))
                throw new InvalidOperationException("A call through the gateway has failed in an undocumented way.", failed.Cause);
            if (failed.MayHaveBeenApplied)
                sender.GivenUp = isReplaced ? Rare.GatewayReplaced : Rare.GatewayGaveUp;
            return (failed.MayHaveBeenApplied || era != world.Era ? Outcome.Unknown : Outcome.Refused, reply);
        }

        if (sender.GivenUp is { } rare)
            world.Count(rare);
        sender.GivenUp = null;
        return (era == world.Era ? Outcome.Answered : Outcome.Unknown, reply);
    }

    // A restored cluster may have any earlier value.
    private void Check(OwnRegister register, int value) => world.Require(
        register.Era != world.Era || register.Possible.Contains(value),
        LogInvariant.Linearizable,
        () => $"{register.Key} has the value {value}, but by the order of its only writer's calls through the gateway, it has "
            + $"{string.Join(" or ", register.Possible)}.");

    private sealed class OwnRegister(string key)
    {
        public string Key => key;

        /// <summary>The value of the last answered call, and those of later writes without an answer. 0: absent.</summary>
        public List<int> Possible { get; private set; } = [0];

        public int Era { get; private set; }

        public void Settle(int value, int era) => (Possible, Era) = ([value], era);
    }

    private sealed class Sender(Client client, IActorRef actor)
    {
        public Client Client => client;

        public IActorRef Actor => actor;

        /// <summary>The rare event that the next answered call completes, or null.</summary>
        public string? GivenUp { get; set; }
    }

    private sealed record ReplaceGateway : INoSerializationVerificationNeeded;

    private sealed class SenderActor(IPaxos paxos) : UntypedActor
    {
        private IActorRef gateway = Context.ActorOf(PaxosGateway.Props(paxos));

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                case GatewayCall call:
                    gateway.Tell(call);
                    break;
                case GatewayReply { Request: TaskCompletionSource<GatewayReply> done } reply:
                    done.SetResult(reply);
                    break;
                case ReplaceGateway:
                    gateway.Tell(PoisonPill.Instance);
                    gateway = Context.ActorOf(PaxosGateway.Props(paxos));
                    break;
            }
        }
    }
}
