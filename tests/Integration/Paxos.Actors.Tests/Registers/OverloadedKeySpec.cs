using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Updates of one key arrive faster than the key can take them, and their callers give up after a deadline.</summary>
public sealed class OverloadedKeySpec
{
    private const int Seconds = 8;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(1);

    private static double Now => VirtualTime.Elapsed.TotalSeconds;

    [Fact]
    public Task An_overloaded_key_keeps_serving() => Most_of_the_capacity_serves_callers_that_still_wait("a", 3, "one deadline");

    [Theory]
    [InlineData("a", 1.5, "one deadline")]
    [InlineData("app", 1.5, "one deadline")]
    [InlineData("app", 3, "one deadline")]
    [InlineData("app", 3, "random deadlines")]
    [InlineData("app", 3, "a few longer deadlines")]
    [InlineData("app", 3, "some without a token")]
    [InlineData("app", 3, "some with a token that is never canceled")]
    [Trait("Tier", "ci")]
    public Task Most_of_the_capacity_serves_callers_that_still_wait(string process, double load, string callers) =>
        RunAsync(process, async counter =>
        {
            var began = Now;
            await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => counter.UpdateAsync(old => old + 1)));
            var capacity = 50 / (Now - began);
            using var never = new CancellationTokenSource();
            List<Task> calls = [];
            List<double> served = [];
            List<(int Number, double Waited)> patient = [];

            for (began = Now; Now - began < Seconds;)
            {
                calls.Add(CallAsync(calls.Count));
                await VirtualTime.DelayAsync(TimeSpan.FromSeconds(-Math.Log(1 - VirtualTime.Random.NextDouble()) / (capacity * load)));
            }
            await Task.WhenAll(calls);

            var applied = (await counter.ReadAsync())!.Value - 50;
            Assert.InRange(served.Count, 1, calls.Count * 0.9);
            Assert.InRange(served.Count(at => at - began is > Seconds / 2 and <= Seconds) / (capacity * Seconds / 2), 0.8, 1.2);
            Assert.InRange(applied - served.Count, 0, applied * 0.05);
            Assert.Equal(callers.StartsWith("some") ? (calls.Count + 19) / 20 : 0, patient.Count);
            Assert.All(patient, call => Assert.InRange(call.Waited, 0, 2.5));
            if (callers == "some without a token")
                Assert.Equal(patient.OrderBy(call => call.Number), patient);

            async Task CallAsync(int number)
            {
                var (isPatient, calledAt) = (callers.StartsWith("some") && number % 20 == 0, Now);
                var factor = (callers, number) switch
                {
                    ("random deadlines", _) => 0.2 + VirtualTime.Random.NextDouble(),
                    ("a few longer deadlines", 90) => 1.9,
                    ("a few longer deadlines", 100) => 2.8,
                    _ => 1,
                };
                using var deadline = new CancellationTokenSource(Deadline * factor, VirtualTime.Clock);
                var ct = !isPatient ? deadline.Token : callers.EndsWith("canceled") ? never.Token : default;
                try
                {
                    await counter.UpdateAsync(old => old + 1, ct: ct);
                }
                catch (OperationCanceledException)
                {
                    return;
                }
                served.Add(Now);
                if (isPatient)
                    patient.Add((number, Now - calledAt));
            }
        });

    [Fact]
    public Task Callers_with_tokens_keep_their_order_while_nobody_gives_up() => RunAsync("a", async counter =>
    {
        using var never = new CancellationTokenSource();

        var updates = await Task.WhenAll(
            Enumerable.Range(0, 40).Select(number => counter.UpdateAsync(old => old + 1, ct: number % 3 == 0 ? default : never.Token)));

        Assert.Equal(Enumerable.Range(1, 40), updates.Select(update => update.Value));
    });

    // Slow disks make the capacity about 40 updates a second, which keeps the run short.
    private static Task RunAsync(string process, Func<IRegister<int>, Task> spec) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        IPaxos paxos = process == "app" ? cluster.StartApp() : cluster[process];
        var counter = paxos.Register<int>("n");
        await counter.WriteAsync(0);
        foreach (var node in cluster.Names)
            cluster.DiskOf(node).Slow(TimeSpan.FromMilliseconds(20));
        await spec(counter);
        Assert.Equal(0, ((IHasContext)paxos.Registers).Updates!.Count);
    });
}
