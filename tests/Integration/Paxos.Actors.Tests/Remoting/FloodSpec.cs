using System.Net;
using System.Net.Sockets;
using Akka.Event;
using Paxos.Remoting;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Tests.Remoting;

/// <summary>Other programs cannot keep systems apart, whatever they send, and however often they connect.</summary>
[Trait("Tier", "ci")]
public sealed class FloodSpec : IDisposable
{
    private const int Strangers = 40;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly TlsFiles files = new();

    public void Dispose() => files.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Connections_that_begin_and_do_not_go_on_make_room_for_new_ones(bool hasTls)
    {
        await using var other = new Party($"paxos.limits.nodes.max-handshakes = 3\n{(hasTls ? files.Settings("b") : "")}");
        other.Start("echo", message => message);
        var silent = new List<TcpClient>();
        for (var i = 0; i < Strangers; i++)
        {
            silent.Add(await ConnectAsync(other));
            await silent[^1].GetStream().WriteAsync(new byte[1]);
        }
        // All but the last ones are closed.
        foreach (var stranger in silent.SkipLast(3))
            await Party.EndsAsync(stranger);

        await using var one = new Party(hasTls ? files.Settings("a") : "");
        await Party.ReachedAsync(one.System.ActorSelection($"{other.Address}/user/echo"));

        Assert.True(Refusals(other, "max-handshakes") >= Strangers - 3);
        await LoggedOnceAsync(other, "paxos.limits.nodes.max-handshakes");
        silent.ForEach(stranger => stranger.Dispose());
    }

    [Fact]
    public async Task Connections_that_say_nothing_are_closed_and_need_no_thread()
    {
        await using var other = new Party("paxos.tls.handshake-timeout = 2s");
        other.Start("echo", message => message);
        var silent = new List<TcpClient>();
        for (var i = 0; i < Strangers; i++)
            silent.Add(await ConnectAsync(other));
        await using var one = new Party();
        await Party.ReachedAsync(one.System.ActorSelection($"{other.Address}/user/echo"));
        foreach (var stranger in silent)
            await Party.EndsAsync(stranger);
        Assert.Equal(0, Refusals(other, "max-handshakes"));
        await LoggedOnceAsync(other, "it has sent nothing");
        silent.ForEach(stranger => stranger.Dispose());
    }

    [Fact]
    public async Task An_address_with_too_many_connections_gets_no_more()
    {
        await using var other = new Party("paxos.limits.nodes.max-connections-per-address = 2");
        using var first = await ConnectAsync(other);
        using var second = await ConnectAsync(other);
        using var third = await ConnectAsync(other);
        await Party.EndsAsync(third);
        Assert.Equal(1, Refusals(other, "max-connections-per-address"));

        first.Close();
        other.Start("echo", message => message);
        await using var one = new Party();
        await Party.ReachedAsync(one.System.ActorSelection($"{other.Address}/user/echo"));
    }

    [Fact]
    public async Task A_flood_of_garbage_does_not_flood_the_log()
    {
        await using var other = new Party(files.Settings("b"));
        other.Start("echo", message => message);
        var random = new Random(1);
        for (var i = 0; i < 5 * Strangers; i++)
        {
            using var stranger = await ConnectAsync(other);
            var garbage = new byte[50];
            random.NextBytes(garbage);
            await stranger.GetStream().WriteAsync(garbage);
            await Party.EndsAsync(stranger);
        }
        await using var one = new Party(files.Settings("a"));
        await Party.ReachedAsync(one.System.ActorSelection($"{other.Address}/user/echo"));
        await Eventually.HoldsAsync(() => other.Logged.Any(entry => entry is Warning), () => "no warning was logged");
        Assert.InRange(other.Logged.Count(entry => entry is Warning), 1, 10);
    }

    [Fact]
    public void Failures_that_all_differ_do_not_flood_the_log()
    {
        var lines = new List<string>();
        var log = new LogThrottle(LogThrottle.TenMinutes, lines.Add);
        for (var i = 0; i < 1000; i++)
            log.Warn($"failure {i}");
        // A new minute may begin during the test.
        Assert.InRange(lines.Count, 30, 62);
    }

    private static long Refusals(Party party, string limit) => PortCounts.Of(party.System).RefusalsOf(PortCounts.Nodes, limit).Count;

    private static async Task LoggedOnceAsync(Party party, string words)
    {
        await Eventually.HoldsAsync(() => party.Logged.Any(HasWords), () => $"'{words}' was not logged");
        Assert.Single(party.Logged, HasWords);

        bool HasWords(LogEvent entry) => $"{entry.Message}".Contains(words, StringComparison.Ordinal);
    }

    private static async Task<TcpClient> ConnectAsync(Party party)
    {
        var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, party.Address.Port!.Value).WaitAsync(Bound);
        return client;
    }
}
