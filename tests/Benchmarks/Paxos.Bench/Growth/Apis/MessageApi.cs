using Akka.Actor;
using Paxos.Actors;
using Paxos.Actors.Decisions;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Coordination.Messaging;

namespace Paxos.Bench.Growth.Apis;

/// <summary>Sends messages to a gateway. Each subscription and each grant has an actor of its own.</summary>
internal class MessageApi(IPaxos paxos, ActorSystem system) : IRegisterApi, ILockApi, IMachineApi
{
    private readonly IActorRef gateway = system.ActorOf(CoordinationGateway.Props(paxos));

    public Task PutAsync(string key) => AskAsync<PutSuccess>(new Put<int>(key, 0));

    public Task PutAsync(string key, RegisterOptions options) => AskAsync<PutSuccess>(new Put<int>(key, 0) { Options = options });

    public async Task<int> GetAsync(string key) => (await AskAsync<GetSuccess<int>>(new Get<int>(key))).Value;

    public async Task IncrementAsync(string key)
    {
        var old = await AskAsync<GetSuccess<int>>(new Get<int>(key));
        await AskAsync<PutSuccess>(new CompareAndSet<int>(key, old.Version, old.Value + 1));
    }

    public Task TransactAsync(IEnumerable<string> keys) => AskAsync<Transacted>(new Transact(MethodApi.Puts(keys)));

    public async Task<long> DeletePrefixAsync(string prefix) => (await AskAsync<DeleteSuccess>(new DeletePrefix(prefix))).Count;

    public Feed Watch(string key, bool isPrefix, ulong? after) => Subscribe<Changed<int>>(
        key,
        subscriber => new Subscribe<int>(key, subscriber)
        {
            IsPrefix = isPrefix,
            After = after is { } revision ? WatchPosition.EndOf(revision) : null,
        },
        changed => changed.Changes.Select(_ => changed.IsReset));

    public Task<EndAsync> LockAsync(string name) => HoldAsync(new AcquireLock(name, StartActor()));

    public Task<EndAsync> CampaignAsync(string name) => HoldAsync(new Campaign(name, "leader", StartActor()));

    public Feed Observe(string election) =>
        Subscribe<CurrentLeader>(election, subscriber => new SubscribeLeader(election, subscriber), current => [current.Leader is null]);

    public Task<EndAsync> HoldKeyAsync(string key) => HoldAsync(new PutEphemeral<int>(key, 0, StartActor()));

    /// <summary>Sends the values from 1 to <paramref name="last"/> for one ephemeral key, without waiting for replies.</summary>
    public void ChangeKey(string key, int last)
    {
        var holder = StartActor();
        for (var value = 1; value <= last; value++)
            gateway.Tell(new PutEphemeral<int>(key, value, holder) { Options = MethodApi.Lasting }, holder);
    }

    public async Task<int> ApplyAsync(string counter) =>
        (await AskAsync<MachineResult<int>>(new Apply<string, int>(Counters.Name, counter))).Result;

    public async Task<int> QueryAsync(string counter) =>
        (await AskAsync<MachineResult<int>>(new Query<string, int>(Counters.Name, counter))).Result;

    public Feed WatchTopic(string counter) => Subscribe<MachineChanged<int>>(
        counter, subscriber => new Subscribe<string, int>(Counters.Name, counter, subscriber), changed => [changed.Event.IsReset]);

    private async Task<TReply> AskAsync<TReply>(GatewayRequest request)
        where TReply : GatewayReply
    {
        var reply = await gateway.Ask<GatewayReply>(request);
        return reply as TReply ?? throw new InvalidOperationException($"{request} got {reply}.");
    }

    private async Task<EndAsync> HoldAsync(HoldRequest request)
    {
        await AskAsync<Granted>(request with { Options = MethodApi.Lasting });
        return async () =>
        {
            await AskAsync<Released>(new Release(request.Name, request.Holder));
            system.Stop(request.Holder);
        };
    }

    private Feed Subscribe<TEvent>(string key, Func<IActorRef, GatewaySubscription> request, Func<TEvent, IEnumerable<bool>> resets) =>
        new(async (add, ct) =>
        {
            var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var subscriber = StartActor(message =>
            {
                if (message is RequestFailed failed)
                    ended.TrySetException(failed.Cause);
                foreach (var isReset in message is TEvent changed ? resets(changed) : [])
                    add(isReset);
            });
            var subscription = request(subscriber);
            gateway.Tell(subscription, subscriber);
            using (ct.Register(() => ended.TrySetResult()))
                await ended.Task;
            await AskAsync<Unsubscribed>(new Unsubscribe(key, subscriber) { Machine = (subscription as Subscribe<string, int>)?.Machine });
            system.Stop(subscriber);
        });

    private IActorRef StartActor(Action<object>? receive = null) => system.ActorOf(Props.Create<Listener>([receive ?? (_ => { })]));

    private sealed class Listener(Action<object> receive) : UntypedActor
    {
        protected override void OnReceive(object message) => receive(message);
    }
}

/// <summary>A member also takes messages for decisions.</summary>
internal sealed class MemberMessageApi(PaxosExtension member, ActorSystem system) : MessageApi(member, system), IDecisionApi
{
    public Task<string> DecideAsync(string name, string value) => AskAsync(new Decision.Decide(name, value));

    public async Task<string?> ReadDecisionAsync(string name) => await AskAsync(new Decision.Read(name));

    public Task<string> WaitForDecisionAsync(string name) => AskAsync(new Decision.Wait(name, MethodApi.Lasting.Timeout));

    private async Task<string> AskAsync(Decision.Request request)
    {
        var reply = await member.Decisions.Ask<Decision.Response>(request);
        return (reply as Decision.Decided)?.Value ?? throw new InvalidOperationException($"{request} got {reply}.");
    }
}
