// Measures features through the .NET clients of our cluster and of etcd, in turns. features.sh builds and runs it.
// usage: CONTACT,CONTACT,CONTACT OUR-URL ETCD-URL ROUNDS SECONDS REGISTERS WATCHES CALLERS [PATTERN]
// Prints "ROW|OURS|ETCD" for each row that matches the pattern, with the medians of the calls per second.
using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

IFeatures[] systems = [new OurFeatures(args[0].Split(','), args[1]), new EtcdFeatures(args[2])];
var (rounds, seconds, registers, watches, callers) = (Number(3), Number(4), Number(5), Number(6), Number(7));
var value = new string('v', 256);
using var http = new HttpClient();

await RowAsync("writes over HTTP, 1 caller", (system, _) => Callers(1, () => system.WriteOverHttpAsync(http, "http", value)));
await RowAsync(
    $"writes over HTTP, {callers} callers", (system, _) => Callers(callers, () => system.WriteOverHttpAsync(http, "http", value)));
await RowAsync($"lists of {registers:N0} registers", ListersAsync);
await RowAsync("a write until its one watch has it", (system, ct) => NotifiersAsync(system, 1, ct));
await RowAsync($"the same with {watches:N0} watches", (system, ct) => NotifiersAsync(system, watches, ct));
await RowAsync("one caller's lock and release", (system, _) => LockersAsync(system, 1));
await RowAsync($"handovers of one lock among {callers} callers", (system, _) => LockersAsync(system, callers));

int Number(int index) => int.Parse(args[index], CultureInfo.InvariantCulture);

static Task<Func<Task>[]> Callers(int count, Func<Task> call) => Task.FromResult<Func<Task>[]>([.. Enumerable.Repeat(call, count)]);

static Task<Func<Task>[]> LockersAsync(IFeatures system, int count) =>
    Task.WhenAll(Enumerable.Range(0, count).Select(_ => system.LockerAsync($"job-{count}")));

async Task<Func<Task>[]> ListersAsync(IFeatures system, CancellationToken ct)
{
    var filling = new ParallelOptions { MaxDegreeOfParallelism = 64, CancellationToken = ct };
    await Parallel.ForAsync(0, registers, filling, async (number, _) => await system.WriteAsync($"listed/{number:D6}", value));
    return [async () => Trace.Assert(await system.ListAsync("listed/") == registers, "The list is incomplete.")];
}

static async Task<Func<Task>[]> NotifiersAsync(IFeatures system, int count, CancellationToken ct)
{
    var key = $"watched/{Guid.NewGuid():N}";
    var (written, missing, arrived) = (0, 0, new TaskCompletionSource());
    await system.WriteAsync(key, "0");
    for (var watch = 0; watch < count; watch++)
        await system.WatchAsync(key, OnValue, ct);
    // etcd's client returns before the server has the watch.
    await Task.Delay(TimeSpan.FromSeconds(1), ct);
    return [WriteAndAwaitAsync];

    void OnValue(string text)
    {
        if (text == $"{written}" && Interlocked.Decrement(ref missing) == 0)
            arrived.SetResult();
    }

    async Task WriteAndAwaitAsync()
    {
        (missing, arrived) = (count, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        await system.WriteAsync(key, $"{++written}");
        await arrived.Task.WaitAsync(TimeSpan.FromMinutes(1), ct);
    }
}

// The function prepares a system, and returns one call for each caller.
async Task RowAsync(string name, Func<IFeatures, CancellationToken, Task<Func<Task>[]>> prepare)
{
    if (!Regex.IsMatch(name, args.ElementAtOrDefault(8) ?? ""))
        return;
    using var ending = new CancellationTokenSource();
    Func<Task>[][] calls = [await prepare(systems[0], ending.Token), await prepare(systems[1], ending.Token)];
    // .NET optimizes the code of the client and of our nodes meanwhile.
    await RateAsync(calls[0], 4 * seconds);
    await RateAsync(calls[1], seconds);
    List<double>[] rates = [[], []];
    for (var turn = 0; turn < 2 * rounds; turn++)
        rates[turn % 2].Add(await RateAsync(calls[turn % 2], seconds));
    await ending.CancelAsync();
    Console.WriteLine(FormattableString.Invariant($"{name}|{Median(rates[0]):F1}|{Median(rates[1]):F1}"));
}

static async Task<double> RateAsync(Func<Task>[] calls, int seconds)
{
    var clock = Stopwatch.StartNew();
    var counts = await Task.WhenAll(calls.Select(call => Task.Run(async () =>
    {
        var count = 0;
        for (; clock.Elapsed.TotalSeconds < seconds; count++)
            await call();
        return count;
    })));
    return counts.Sum() / clock.Elapsed.TotalSeconds;
}

static double Median(List<double> rates) => rates.Order().ElementAt(rates.Count / 2);
