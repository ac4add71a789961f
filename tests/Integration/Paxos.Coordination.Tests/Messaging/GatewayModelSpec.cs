using System.Text.Json;
using Akka.Actor;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Coordination.Messaging;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>
/// Actors on a member and on a client send random bursts of calls, holds, releases and subscriptions, and restart or stop. Their effects
/// must be those of a sequential model, in which each request takes effect at the moment when it is sent.
/// </summary>
public sealed class GatewayModelSpec
{
    private const string Feed = "feed";

    private static readonly string[] SharedHolds = ["lock", "election"];

    [Fact]
    public Task One_random_sequence_has_the_effects_of_the_model() => VirtualTime.RunAsync(() => CompareAsync(rounds: 4));

    [Fact]
    [Trait("Tier", "ci")]
    public Task Random_sequences_have_the_effects_of_the_model() => VirtualTime.RunAsync(seeds: 4, async () =>
        Assert.Equal(["handover", "restart", "stop"], (await CompareAsync(rounds: 25)).Order()));

    [Fact]
    [Trait("Tier", "nightly")]
    public Task Many_random_sequences_have_the_effects_of_the_model() => VirtualTime.RunAsync(seeds: 100, () => CompareAsync(rounds: 25));

    // Returns the kinds of events that have occurred.
    private static async Task<HashSet<string>> CompareAsync(int rounds)
    {
        await using var cluster = await Simulated.StartAsync();
        GatewayApp[] apps = [await GatewayApp.StartAsync(cluster, "member"), await GatewayApp.StartAsync(cluster, "client")];
        var (model, node) = (new Model(), apps[0].Other);
        var users = Enumerable.Range(0, 6).Select(number => new User(apps[number % 2], model, $"{number}")).ToArray();
        _ = CheckEndsOfKeysAsync(node.Registers, model);
        for (var round = 0; round < rounds; round++)
        {
            Array.ForEach(users, user => user.Actor.Tell(User.Burst));
            await GatewayApp.SleepAsync(1);
            model.FeedVersion = (await node.Register<int>(Feed).WriteAsync(round)).Version;
            await GatewayApp.SleepAsync(0.3);

            Assert.Empty(model.Differences);
            foreach (var (key, value) in model.Values)
                Assert.Equal((key, value), (key, (await node.Register<int>(key).ReadAsync())!.Value));
            foreach (var name in SharedHolds)
                Assert.Equal(users.Any(user => user.Holds.Contains(name)) ? 1 : 0, users.Count(user => user.Grants.ContainsKey(name)));
            foreach (var (place, user) in users.Index().ToList())
            {
                Assert.Equal((0, user.Holds.Contains("key")), (user.Unanswered, await node.Registers.ReadAsync(user.Key) is not null));
                Assert.Equal(user.Subscriptions.Order(), user.Events.Order());
                user.Events.Clear();
                if (user.HasStopped)
                    users[place] = new User(apps[place % 2], model, $"{place}-{round}");
            }
        }
        return model.Occurred;
    }

    // One watch has all changes in their order, so it shows whether a key has ended before a write that was sent earlier.
    private static async Task CheckEndsOfKeysAsync(IRegisterStore store, Model model)
    {
        Dictionary<string, int> seen = [];
        await foreach (var change in store.WatchAsync("users/", isPrefix: true))
        {
            if (change.Kind == RegisterEventKind.Put && change.Key.EndsWith("/value"))
                seen[change.Key] = Codecs.For<int>().Decode(change.Value!.Value);
            if (change.Kind == RegisterEventKind.Delete && model.WrittenBeforeEnd[change.Key] is var (key, value)
                && seen.GetValueOrDefault(key) < value)
            {
                model.Differences.Add($"{change.Key} has ended before {key} became {value}.");
            }
        }
    }

    private sealed class Model
    {
        public Dictionary<string, int> Values { get; } = [];

        /// <summary>For each ephemeral key, the last write of its holder before the last release of a grant.</summary>
        public Dictionary<string, (string Key, int Value)> WrittenBeforeEnd { get; } = [];

        public ulong FeedVersion { get; set; }

        public List<string> Differences { get; } = [];

        public HashSet<string> Occurred { get; } = [];
    }

    /// <summary>One actor, and what the model says that it has asked for. This state outlasts the actor's restarts.</summary>
    private sealed class User
    {
        public const string Burst = "burst";

        private readonly HashSet<ulong> releasedTokens = [];
        private readonly IActorRef gateway;
        private readonly Model model;
        private readonly string valueKey;

        public User(GatewayApp app, Model model, string id)
        {
            (gateway, this.model, Key, valueKey) = (app.Gateway, model, $"users/{id}/online", $"users/{id}/value");
            Actor = app.Start(context => AskAgain(context.Self), Receive);
        }

        public IActorRef Actor { get; }

        public string Key { get; }

        public SortedSet<string> Holds { get; } = [];

        public SortedDictionary<string, Granted> Grants { get; } = [];

        /// <summary>The <c>Request</c> of each subscription.</summary>
        public SortedSet<int> Subscriptions { get; } = [];

        /// <summary>The <c>Request</c> of each change of the feed that has arrived.</summary>
        public List<int> Events { get; } = [];

        public int Unanswered { get; private set; }

        public bool HasStopped { get; private set; }

        private static Random Random => VirtualTime.Random;

        private void Receive(IActorContext context, object message)
        {
            switch (message)
            {
                case Burst:
                    SendBurst(context);
                    break;
                case Granted granted when Holds.Contains(KindOf(granted)) && !releasedTokens.Contains(granted.Token):
                    OnGranted(granted);
                    break;
                case GetSuccess<int> or NotFound:
                    Unanswered--;
                    var (read, expected) = ((message as GetSuccess<int>)?.Value ?? 0, (int)((GatewayReply)message).Request!);
                    if (read != expected)
                        model.Differences.Add($"{Key} has got {message}, but the model has {expected}.");
                    break;
                case PutSuccess:
                    Unanswered--;
                    break;
                case Changed<int> { IsReset: false } changed:
                    Events.Add((int)changed.Request!);
                    break;
                case RequestFailed or GrantLost:
                    model.Differences.Add($"{Key} has got {message}.");
                    break;
            }
        }

        private void OnGranted(Granted granted)
        {
            var kind = KindOf(granted);
            if (!Grants.TryAdd(kind, granted) || kind == "key")
                return;
            if (model.Values.ContainsKey(kind))
                model.Occurred.Add("handover");
            // Each lock protects the register of its name.
            Read(kind);
        }

        private void SendBurst(IActorContext context)
        {
            for (var steps = Random.Next(1, 7); steps > 0; steps--)
                SendStep(context.Self);
            var ending = Random.Next(8);
            if (ending == 0)
            {
                model.Occurred.Add("stop");
                Holds.ToList().ForEach(Forget);
                Subscriptions.Clear();
                (HasStopped, Unanswered) = (true, 0);
                context.Stop(context.Self);
            }
            else if (ending <= 2)
            {
                model.Occurred.Add("restart");
                throw new InvalidOperationException("The supervisor restarts this actor.");
            }
        }

        private void SendStep(IActorRef self)
        {
            var kind = Random.GetItems<string>([.. SharedHolds, "key"], 1)[0];
            var grant = kind == "key" ? null : Grants.GetValueOrDefault(kind);
            switch (Random.Next(10))
            {
                case 0:
                    Read(valueKey);
                    break;
                case 1 or 2:
                    Write(kind, grant);
                    break;
                case 3 or 4:
                    Hold(kind, self);
                    break;
                case 5 or 6:
                    Write(kind, grant);
                    Forget(kind);
                    gateway.Tell(new Release(NameOf(kind), self));
                    break;
                case 7 or 8:
                    Subscribe(Random.Next(2), self);
                    break;
                default:
                    Subscriptions.Clear();
                    gateway.Tell(new Unsubscribe(Feed, self));
                    break;
            }
        }

        private void AskAgain(IActorRef self)
        {
            Holds.ToList().ForEach(kind => Hold(kind, self));
            Subscriptions.ToList().ForEach(request => Subscribe(request, self));
        }

        private void Read(string key)
        {
            Unanswered++;
            gateway.Tell(new Get<int>(key, model.Values.GetValueOrDefault(key)));
        }

        private void Write(string kind, Granted? grant)
        {
            var key = grant is null ? valueKey : kind;
            for (var writes = Random.Next(1, 6); writes > 0; writes--, Unanswered++)
            {
                model.Values[key] = model.Values.GetValueOrDefault(key) + 1;
                gateway.Tell(new Put<int>(key, model.Values[key]) { Options = new() { FencingToken = grant?.Token } });
            }
        }

        private void Hold(string kind, IActorRef self)
        {
            Holds.Add(kind);
            model.WrittenBeforeEnd.TryAdd(Key, (valueKey, 0));
            gateway.Tell(GatewayApp.RequestOf(kind, self, NameOf(kind)));
        }

        private void Forget(string kind)
        {
            Holds.Remove(kind);
            if (!Grants.Remove(kind, out var grant))
                return;
            if (kind == "key")
                model.WrittenBeforeEnd[Key] = (valueKey, model.Values.GetValueOrDefault(valueKey));
            else
                releasedTokens.Add(grant.Token);
        }

        private void Subscribe(int request, IActorRef self)
        {
            Subscriptions.Add(request);
            gateway.Tell(new Subscribe<int>(Feed, self, request)
            {
                After = model.FeedVersion > 0 && Random.Next(2) == 0 ? WatchPosition.EndOf(model.FeedVersion) : null,
                Codec = Random.Next(2) == 0 ? new JsonCodec<int>(new JsonSerializerOptions()) : null,
                OnUnreadable = Random.Next(2) == 0 ? _ => { } : null,
            });
        }

        private string NameOf(string kind) => kind == "key" ? Key : kind;

        private string KindOf(Granted granted) => granted.Name == Key ? "key" : granted.Name;
    }
}
