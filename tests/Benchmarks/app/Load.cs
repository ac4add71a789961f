using System.Diagnostics;
using Akka.Actor;
using Akka.Hosting;
using Paxos.Actors;

/// <summary>What app.sh adds to the README's app.</summary>
internal static class Load
{
    private const int Keys = 1000;

    private static readonly string Value = new('x', 256);

    public static AkkaConfigurationBuilder Tuned(this AkkaConfigurationBuilder akka) =>
        Environment.GetEnvironmentVariable("HOCON") is { } hocon ? akka.AddHocon(hocon, HoconAddMode.Prepend) : akka;

    // Akka's scheduler begins to tick with the first timer.
    public static AkkaConfigurationBuilder WithTimer(this AkkaConfigurationBuilder akka) =>
        Environment.GetEnvironmentVariable("TIMER") is null
            ? akka
            : akka.AddStartup((system, _) => system.Scheduler.Advanced.ScheduleOnce(TimeSpan.FromDays(1), () => { }));

    /// <summary>Returns the latency of each operation in milliseconds. If one fails, returns HTTP 500 with the error.</summary>
    public static async Task<IResult> RunAsync(IPaxos paxos, string op, int callers, int total)
    {
        try
        {
            return Results.Ok(await MeasureAsync(paxos, op, callers, total));
        }
        catch (Exception e)
        {
            return Results.Text($"{e.GetType().Name}: {e.Message}", statusCode: StatusCodes.Status500InternalServerError);
        }
    }

    private static async Task<float[]> MeasureAsync(IPaxos paxos, string op, int callers, int total)
    {
        var status = ((PaxosExtension)paxos).Status;
        if (op == (status.Groups[0].Leader == status.Node ? "follower-read" : "leader-read"))
            return [];
        Func<int, Task> call = op switch
        {
            "write" => n => paxos.Register<string>($"k{n % Keys}").WriteAsync(Value),
            "read" or "leader-read" or "follower-read" => n => paxos.Register<string>($"k{n % Keys}").ReadAsync(),
            "decide" => _ => paxos.DecideAsync($"order/{Random.Shared.NextInt64():x16}", "worker-1"),
            _ => throw new ArgumentException($"There is no operation '{op}'.", nameof(op)),
        };
        var (latencies, next) = (new float[total], -1);
        await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            while (Interlocked.Increment(ref next) is var n && n < total)
            {
                var since = Stopwatch.GetTimestamp();
                await call(n);
                latencies[n] = (float)Stopwatch.GetElapsedTime(since).TotalMilliseconds;
            }
        }));
        return latencies;
    }
}
