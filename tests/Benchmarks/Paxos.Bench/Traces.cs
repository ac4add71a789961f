using System.Diagnostics;
using Paxos.Actors;

namespace Paxos.Bench;

/// <summary>The processor time that traces cost: of all nodes and callers, per write.</summary>
internal static class Traces
{
    private const int Callers = 64;
    private static readonly int Writes = QuickMode.Sized(50_000, 640);
    private static readonly int Rounds = QuickMode.Sized(10, 1);
    private static long Spans;

    public static async Task MeasureAsync()
    {
        await using var nodes = await ThreeNodes.StartAsync();
        IPaxos paxos = PaxosExtension.For(nodes.Systems[0]);
        for (var i = 0; i < 4; i++) // .NET optimizes the code
            await MicrosecondsPerWriteAsync(paxos);
        var (quiet, traced) = (new List<double>(), new List<double>());
        for (var i = 0; i < Rounds; i++) // in turns, because the speed of a machine changes
        {
            quiet.Add(await MicrosecondsPerWriteAsync(paxos));
            using var listener = ListenToAll();
            traced.Add(await MicrosecondsPerWriteAsync(paxos));
        }
        if (Interlocked.Read(ref Spans) == 0)
            throw new InvalidOperationException($"The source {PaxosExtension.MeterName} produced no span.");
        var (without, with) = (Median(quiet), Median(traced));
        Console.WriteLine($"nobody listens: {without:0.0} µs per write. One check for listeners takes {NanosecondsPerCheck():0.0} ns");
        Console.WriteLine($"every write is traced: {with:0.0} µs per write ({(with / without - 1) * 100:+0;-0} %), "
            + $"{Spans / (double)(Rounds * Writes):0.0} spans each");
    }

    private static ActivityListener ListenToAll()
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == PaxosExtension.MeterName,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = _ => Interlocked.Increment(ref Spans),
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private static async Task<double> MicrosecondsPerWriteAsync(IPaxos paxos)
    {
        using var process = Process.GetCurrentProcess();
        var before = process.TotalProcessorTime;
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(async caller =>
        {
            var register = paxos.Register<string>($"r{caller}");
            for (var i = 0; i < Writes / Callers; i++)
                await register.WriteAsync("value");
        }));
        process.Refresh();
        return (process.TotalProcessorTime - before).TotalMicroseconds / Writes;
    }

    private static double NanosecondsPerCheck()
    {
        var checks = QuickMode.Sized(100_000_000, 1_000_000);
        using var source = new ActivitySource(PaxosExtension.MeterName);
        var listened = 0;
        var began = Stopwatch.GetTimestamp();
        for (var i = 0; i < checks; i++)
            listened += source.HasListeners() ? 1 : 0;
        var elapsed = Stopwatch.GetElapsedTime(began);
        return listened == 0 ? elapsed.TotalNanoseconds / checks : throw new InvalidOperationException("Somebody listens.");
    }

    private static double Median(List<double> values) => values.Order().ElementAt(values.Count / 2);
}
