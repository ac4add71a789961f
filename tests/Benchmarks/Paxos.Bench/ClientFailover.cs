using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;

namespace Paxos.Bench;

/// <summary>
/// A client that writes, reads, watches and decides while client-failover.sh strikes the leader. Each line of its input ends a round, and
/// it answers with the longest gaps. At the end of the input, it checks its history.
/// </summary>
/// <remarks>
/// All calls use one register, whose versions order the writes. So the history is linearizable if no call returns a version that is older
/// than one that had been returned when it began, and if each version has the value of its write.
/// </remarks>
internal sealed class ClientFailover(IPaxos client)
{
    private const string Key = "failover";
    private const int Writers = 4;

    private readonly ConcurrentDictionary<string, double> gaps = [];
    private readonly ConcurrentDictionary<string, ulong> written = [];
    private readonly ConcurrentDictionary<string, ulong> watched = [];
    private readonly ConcurrentDictionary<ulong, string> read = [];
    private readonly ConcurrentQueue<string> violations = [];
    private readonly Lock gate = new();
    private ulong newest;
    private long names;
    private long unknown;
    private long refused;

    /// <returns>The exit code: 1 if the history is wrong.</returns>
    public static async Task<int> RunAsync(string contacts)
    {
        var settings = ConfigurationFactory.ParseString($$"""
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            paxos.client.contacts = ["{{contacts.Replace(",", "\", \"", StringComparison.Ordinal)}}"]
            """);
        using var system = ActorSystem.Create("app", settings.WithFallback(PaxosExtension.RemotingConfig()));
        var client = PaxosClient.For(system);
        await client.ReadyAsync();
        return await new ClientFailover(client).RunAsync();
    }

    private async Task<int> RunAsync()
    {
        using var calls = new CancellationTokenSource();
        var watching = WatchAsync((await client.Registers.WriteAsync(Key, "first"u8.ToArray())).Version);
        Task[] loops =
        [
            .. Enumerable.Range(0, Writers).Select(_ => RepeatAsync("write", WriteAsync, calls.Token)),
            RepeatAsync("read", ReadAsync, calls.Token),
            RepeatAsync("decision", () => client.DecideAsync($"d{Interlocked.Increment(ref names)}", "v"), calls.Token),
        ];
        while (await Task.Run(Console.ReadLine) is not null)
            Console.WriteLine($"{TakeGap("write"):F0} {TakeGap("read"):F0} {TakeGap("decision"):F0}");
        await calls.CancelAsync();
        await Task.WhenAll(loops);
        await client.Registers.WriteAsync(Key, "last"u8.ToArray());
        await watching;
        Check();
        Console.WriteLine($"{written.Count} writes, {unknown} unknown outcomes, {refused} refused calls, {violations.Count} violations");
        foreach (var violation in violations.Take(10))
            await Console.Error.WriteLineAsync(violation);
        return violations.IsEmpty ? 0 : 1;
    }

    private double TakeGap(string kind) => gaps.TryRemove(kind, out var ms) ? ms : double.NaN;

    private async Task RepeatAsync(string kind, Func<Task> call, CancellationToken end)
    {
        for (var since = Stopwatch.StartNew(); !end.IsCancellationRequested; await Task.Delay(10, CancellationToken.None))
        {
            try
            {
                await call();
                var ms = since.Elapsed.TotalMilliseconds;
                gaps.AddOrUpdate(kind, ms, (_, longest) => Math.Max(longest, ms));
                since.Restart();
            }
            catch (PaxosException e)
            {
                Interlocked.Increment(ref e is OutcomeUnknownException ? ref unknown : ref refused);
                await Console.Error.WriteLineAsync($"{kind}: {e.Message}", CancellationToken.None);
            }
        }
    }

    private async Task WriteAsync()
    {
        var (value, before) = ($"{Interlocked.Increment(ref names)}", Volatile.Read(ref newest));
        written[value] = (await client.Registers.WriteAsync(Key, Encoding.UTF8.GetBytes(value))).Version;
        Returned(written[value], least: before + 1);
    }

    private async Task ReadAsync()
    {
        var before = Volatile.Read(ref newest);
        var item = (await client.Registers.ReadAsync(Key))!;
        read[item.Version] = Encoding.UTF8.GetString(item.Value.Span);
        Returned(item.Version, least: before);
    }

    private void Returned(ulong version, ulong least)
    {
        if (version < least)
            violations.Enqueue($"A call returned version {version}, but must have returned at least {least}.");
        lock (gate)
            Volatile.Write(ref newest, Math.Max(newest, version));
    }

    private async Task WatchAsync(ulong after)
    {
        watched["first"] = after;
        await foreach (var change in client.Registers.WatchAsync(Key, isPrefix: false, WatchPosition.EndOf(after)))
        {
            if (change is not { Kind: RegisterEventKind.Put, Value: { } bytes })
                continue;
            var value = Encoding.UTF8.GetString(bytes.Span);
            if (!watched.TryAdd(value, change.Version))
                violations.Enqueue($"The write {value} was applied twice.");
            if (value == "last")
                return;
        }
    }

    private void Check()
    {
        foreach (var (value, version) in written.Concat(read.Select(item => KeyValuePair.Create(item.Value, item.Key))))
        {
            if (watched.GetValueOrDefault(value) != version)
                violations.Enqueue($"A call returned version {version} for the write {value}, which the watch did not see there.");
        }
    }
}
