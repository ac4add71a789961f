// An app of the last release that keeps calling a cluster while UpgradeTests replaces its nodes. client.sh builds it.
// usage: client HOST:PORT...    A line on the standard input ends it. It fails if its watch, its session or its lock has suffered.
using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Coordination;

// Longer than any pause on a busy machine.
var timeout = TimeSpan.FromMinutes(30);
var config = ConfigurationFactory.ParseString($$"""
    akka { loglevel = ERROR, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
    paxos.client { system = paxos, contacts = ["{{string.Join("\", \"", args)}}"] }
    """);
using var system = ActorSystem.Create("client", config.WithFallback(PaxosExtension.RemotingConfig()));
IPaxos paxos = PaxosClient.For(system);
await paxos.ReadyAsync();
var session = await AnswerAsync(() => paxos.Registers.OpenSessionAsync(timeout));
await AnswerAsync(() => paxos.Register<string>("client-session").PutAsync("open", new() { Session = session.Id }));
var held = await AnswerAsync(() => paxos.Lock("client", new LockOptions { Timeout = timeout }).AcquireAsync());
var last = paxos.Register<long>("client-last");
await using var changes = last.WatchAsync().GetAsyncEnumerator();

var stop = Task.Run(Console.ReadLine);
using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
for (var number = 1L; !stop.IsCompleted; number++)
{
    var (name, value) = ($"client/{number}", $"{number}");
    // A second application of the write would find the key, and return null.
    var once = new RegisterOptions { Condition = Condition.Absent, IdempotencyKey = name };
    Check(await AnswerAsync(() => paxos.Register<string>(name).PutAsync(value, once)) is not null, $"{name} was written twice");
    await RetryAndUpdateAsync(number % 2 == 0 ? number : number / 2, number);
    await CountOnceAsync(number);
    Check(await AnswerAsync(() => paxos.DecideAsync(name, value)) == value, $"{name} has another decision");
    await AnswerAsync(() => last.PutAsync(number, new() { FencingToken = held.Token, IdempotencyKey = $"last/{number}" }));
    do
        Check(await changes.MoveNextAsync(), "the watch has ended");
    while ((changes.Current.Value?.Value ?? 0) < number);
    Console.WriteLine($"acknowledged {number}");
    await pace.WaitForNextTickAsync();
}
Check(held.IsHeld, "the lock is lost");
Check((await AnswerAsync(() => paxos.Registers.ReadAsync("client-session")))?.Session == session.Id, "the key of the session is gone");

// Many calls repeat the idempotency key of an earlier one, which other nodes may have served, under other log rules.
async Task RetryAndUpdateAsync(long order, long count)
{
    var key = $"client-orders/{order}";
    var once = new RegisterOptions { Condition = Condition.Absent, Ttl = timeout, IdempotencyKey = key };
    var created = await AnswerAsync(() => paxos.Register<string>(key).PutAsync("""{"Count":0,"Note":"unknown"}""", once));
    Check(created is not null, $"{key} was created twice");
    var updated = await AnswerAsync(() => paxos.Register<Order>(key).UpdateAsync(old => old! with { Count = count }));
    Check(await AnswerAsync(() => paxos.Register<Order>(key).ReadAsync()) == updated, $"the update of {key} is lost");
}

// The second call with each idempotency key must change nothing.
async Task CountOnceAsync(long count)
{
    var (transacted, updated) = (paxos.Register<long>("client-transacted"), paxos.Register<long>("client-updated"));
    for (var call = 0; call < 2; call++)
    {
        await OnceAsync(() => paxos.Registers.TransactAsync(
            async tx => tx.Set(transacted.Key, await tx.GetAsync<long>(transacted.Key) + 1, ttl: count == 1 ? timeout : null),
            new() { IdempotencyKey = $"transaction/{count}" }));
        await OnceAsync(() => updated.UpdateAsync(old => old + 1, new() { IdempotencyKey = $"update/{count}" }));
    }
    foreach (var counter in (IRegister<long>[])[transacted, updated])
        Check((await AnswerAsync(() => counter.ReadAsync()))!.Value == count, $"{counter.Key} has not counted {count} once");
}

static Task OnceAsync(Func<Task> call) => AnswerAsync(async () =>
{
    try
    {
        await call();
        return true;
    }
    catch (AlreadyAppliedException)
    {
        return false;
    }
});

static void Check(bool holds, string otherwise)
{
    if (!holds)
        throw new InvalidOperationException(otherwise);
}

// Calls fail while the leader changes.
static async Task<T> AnswerAsync<T>(Func<Task<T>> call)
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

sealed record Order(long Count);
