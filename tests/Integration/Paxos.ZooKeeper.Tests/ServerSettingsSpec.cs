using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.TestKit.Clusters;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

public sealed class ServerSettingsSpec
{
    private static readonly byte[] NoPassword = new byte[16];

    private readonly int port = FreePorts.Take(1)[0];

    [Fact]
    public async Task A_server_limits_connections_requests_and_exists()
    {
        await using var cluster = await StartAsync(new ZooKeeperOptions
        {
            MaxConnectionsPerAddress = 2,
            MaxRequestBytes = 1000,
            ExistsNeedsRead = true,
        });
        using var client = await Client.ConnectAsync(cluster, port);

        AclEntry[] writeOnly = [new((int)Permissions.Write, AccessRules.World, AccessRules.Anyone)];
        await client.SendAsync(1, RequestType.Create, new CreateRequest("/n", [], writeOnly, 0));
        await client.SendAsync(2, RequestType.Exists, new PathAndWatch("/n", true));
        await client.SendAsync(3, RequestType.Exists, new PathAndWatch("/none", false));
        // The refused exists has set no watch, so no event comes before the reply.
        await client.SendAsync(4, RequestType.SetData, new SetDataRequest("/n", [], -1));
        Assert.Equal((1, ErrorCode.Ok), await client.ReceiveAsync());
        Assert.Equal((2, ErrorCode.NoAuth), await client.ReceiveAsync());
        Assert.Equal((3, ErrorCode.NoNode), await client.ReceiveAsync());
        Assert.Equal((4, ErrorCode.Ok), await client.ReceiveAsync());

        using (await Client.ConnectAsync(cluster, port))
            Assert.Null(await Client.ConnectAsync(port, 0, NoPassword));

        await client.SendAsync(5, RequestType.SetData, new SetDataRequest("/n", new byte[1000], -1));
        Assert.Null(await client.ReceiveAsync());
    }

    // Without a tight limit of connections, because a closed connection still counts for a moment.
    [Fact]
    public async Task A_server_answers_only_the_words_of_its_whitelist()
    {
        await using var cluster = await StartAsync(new ZooKeeperOptions());
        using var client = await Client.ConnectAsync(cluster, port);

        Assert.Equal("ruok is not executed because it is not in the whitelist.\n", await Client.AskWordAsync(port, "ruok"));
        Assert.Equal("stmk is not executed because it is not in the whitelist.\n", await Client.AskWordAsync(port, "stmk"));
        Assert.StartsWith("Zookeeper version: 3.8.0-", await Client.AskWordAsync(port, "srvr"));
        Assert.Equal("", await Client.AskWordAsync(port, "nope"));
    }

    [Fact]
    public async Task A_server_limits_sessions_watches_and_connections_that_say_nothing()
    {
        await using var cluster = await StartAsync(new ZooKeeperOptions
        {
            MaxSessions = 1,
            MaxWatchesPerConnection = 2,
            FirstRequestWithin = TimeSpan.FromMilliseconds(200),
        });
        using var client = await Client.ConnectAsync(cluster, port);
        await client.SendAsync(
            (1, RequestType.Exists, new PathAndWatch("/a", true)),
            (2, RequestType.Exists, new PathAndWatch("/b", true)),
            (3, RequestType.GetData, new PathAndWatch("/", true)),
            (4, RequestType.GetData, new PathAndWatch("/", false)));
        Assert.Equal((1, ErrorCode.NoNode), await client.ReceiveAsync());
        Assert.Equal((2, ErrorCode.NoNode), await client.ReceiveAsync());
        Assert.Equal((3, ErrorCode.Throttled), await client.ReceiveAsync());
        Assert.Equal((4, ErrorCode.Ok), await client.ReceiveAsync());

        Assert.Null(await Client.ConnectAsync(port, 0, NoPassword));
        await EndsAsync();

        async Task EndsAsync()
        {
            try
            {
                // With a longer wait, a server that ignores the setting would pass.
                Assert.Equal("", await Client.AskWordAsync(port, "", within: new ZooKeeperOptions().FirstRequestWithin));
            }
            catch (IOException)
            {
                // The server has closed the connection while it was waiting for a request.
            }
        }
    }

    [Fact]
    public async Task A_request_that_ends_the_connection_is_the_last_one_that_is_answered()
    {
        await using var cluster = await StartAsync(new ZooKeeperOptions());
        using var client = await Client.ConnectAsync(cluster, port);
        await client.SendAsync((1, (RequestType)99, null), (2, RequestType.WhoAmI, null), (3, (RequestType)99, null));
        Assert.Equal((1, ErrorCode.Unimplemented), await client.ReceiveAsync());
        Assert.Null(await client.ReceiveAsync());

        using var other = await Client.ConnectAsync(cluster, port);
        var check = new PathAndVersion("/", -1);
        await other.SendAsync((1, RequestType.Check, check), (2, RequestType.CloseSession, null), (3, RequestType.Check, check));
        Assert.Equal((1, ErrorCode.Ok), await other.ReceiveAsync());
        Assert.Equal((2, ErrorCode.Ok), await other.ReceiveAsync());
        Assert.Null(await other.ReceiveAsync());
    }

    [Fact]
    public async Task The_users_of_a_connection_have_room_in_each_entry_of_the_log()
    {
        await using var cluster = await StartAsync(new ZooKeeperOptions());
        using var client = await Client.ConnectAsync(cluster, port);
        await client.SendAsync(-4, RequestType.Auth, LongUser('a'));
        Assert.Equal((-4, ErrorCode.Ok), await client.ReceiveAsync());
        // The largest possible request.
        await client.SendAsync(1, RequestType.Create, new CreateRequest("/n", new byte[1_048_575 - 49], AccessRules.OpenToAll, 0));
        Assert.Equal((1, ErrorCode.Ok), await client.ReceiveAsync());

        await client.SendAsync(-4, RequestType.Auth, LongUser('b'));
        Assert.Equal((-4, ErrorCode.AuthFailed), await client.ReceiveAsync());
        Assert.Null(await client.ReceiveAsync());
    }

    [Fact]
    public async Task If_authentication_is_enforced_the_first_request_must_authenticate()
    {
        await using var cluster = await StartAsync(new ZooKeeperOptions { EnforcesAuth = true, AuthSchemes = [AccessRules.Digest] });
        using var stranger = await Client.ConnectAsync(cluster, port);
        var read = new PathAndWatch("/", false);
        await stranger.SendAsync((1, RequestType.Exists, read), (-4, RequestType.Auth, LongUser('a')), (2, RequestType.Exists, read));
        Assert.Equal((1, ErrorCode.NotAuthenticated), await stranger.ReceiveAsync());
        Assert.Null(await stranger.ReceiveAsync());

        using var user = await Client.ConnectAsync(cluster, port);
        await user.SendAsync((-4, RequestType.Auth, LongUser('a')), (1, RequestType.Exists, read));
        Assert.Equal((-4, ErrorCode.Ok), await user.ReceiveAsync());
        Assert.Equal((1, ErrorCode.Ok), await user.ReceiveAsync());
    }

    [Fact]
    public async Task A_refusal_of_SASL_has_an_empty_token_because_the_Java_client_reads_one()
    {
        await using var cluster = await StartAsync(new ZooKeeperOptions { SaslUsers = ["ann:secret"] });
        using var client = await Client.ConnectAsync(cluster, port);
        await client.SendAsync(1, RequestType.Sasl, new SaslToken(Requests.Bytes("username=\"bob\"")));
        Assert.Equal((ErrorCode.AuthFailed, new SaslToken(null)), await client.ReceiveAsync(SaslToken.Read));
        Assert.Null(await client.ReceiveAsync());
    }

    [Theory]
    [InlineData(2, 120, 60_000)]
    [InlineData(2, 10, 10_000)]
    [InlineData(90, 120, 90_000)]
    public async Task A_client_that_asks_for_a_minute_gets_a_session_timeout_within_the_limits(int minSeconds, int maxSeconds, int expectedMs)
    {
        await using var cluster = await StartAsync(
            new ZooKeeperOptions { MinSessionTimeout = TimeSpan.FromSeconds(minSeconds), MaxSessionTimeout = TimeSpan.FromSeconds(maxSeconds) });
        using var client = await Client.ConnectAsync(cluster, port);
        Assert.Equal(expectedMs, client.Session.Timeout);
    }

    [Fact]
    public async Task The_scheme_digest_uses_the_chosen_hash()
    {
        await using var cluster = await StartAsync(new ZooKeeperOptions { DigestAlgorithm = "sha-256" });
        using var client = await Client.ConnectAsync(cluster, port);
        var digest = Convert.ToBase64String(System.Security.Cryptography.SHA256.HashData("ann:secret"u8));
        await client.SendAsync(
            (1, RequestType.Create, new CreateRequest("/n", [], [new(31, AccessRules.Digest, $"ann:{digest}")], 0)),
            (2, RequestType.GetData, new PathAndWatch("/n", false)));
        Assert.Equal((1, ErrorCode.Ok), await client.ReceiveAsync());
        Assert.Equal((2, ErrorCode.NoAuth), await client.ReceiveAsync());
        await client.SendAsync((-4, RequestType.Auth, new AuthRequest(0, AccessRules.Digest, Requests.Bytes("ann:secret"))), (3, RequestType.GetData, new PathAndWatch("/n", false)));
        Assert.Equal((-4, ErrorCode.Ok), await client.ReceiveAsync());
        Assert.Equal((3, ErrorCode.Ok), await client.ReceiveAsync());
    }

    [Theory]
    [InlineData("digest-algorithm = SHA-999", "digest-algorithm")]
    [InlineData("min-session-timeout = 1s", "min-session-timeout")]
    [InlineData("min-session-timeout = 1m", "max-session-timeout")]
    public void A_setting_that_cannot_work_is_named(string setting, string named) => Assert.Contains(
        $"The setting paxos.zookeeper.{named} ",
        Assert.Throws<PaxosConfigurationException>(() => ZooKeeperOptions.Read($"paxos.zookeeper.{setting}")).Message);

    [Fact]
    public async Task By_default_a_connection_gets_the_watches_of_a_cache_of_52_001_znodes()
    {
        await using var cluster = await StartAsync(new ZooKeeperOptions());
        using var client = await Client.ConnectAsync(cluster, port);
        foreach (var paths in Enumerable.Range(0, 2 * 52_001).Select(number => $"/services/{number}").Chunk(10_000))
        {
            await client.SendAsync(-8, RequestType.SetWatches, new SetWatchesRequest(0, [], paths, []));
            Assert.Equal((-8, ErrorCode.Ok), await client.ReceiveAsync());
        }
    }

    [Fact]
    public async Task A_client_that_cannot_get_its_watches_back_loses_its_connection()
    {
        await using var cluster = await StartAsync(new ZooKeeperOptions { MaxWatchesPerConnection = 1 });
        using var client = await Client.ConnectAsync(cluster, port);
        await client.SendAsync(-8, RequestType.SetWatches, new SetWatchesRequest(0, [], ["/a", "/b"], []));
        Assert.Equal((-8, ErrorCode.Throttled), await client.ReceiveAsync());
        Assert.Null(await client.ReceiveAsync());
    }

    private static AuthRequest LongUser(char letter) => new(0, AccessRules.Digest, Requests.Bytes(new string(letter, 8000) + ":secret"));

    private async Task<PaxosCluster> StartAsync(ZooKeeperOptions options)
    {
        var cluster = await PaxosCluster.StartAsync(nodes: 1, setup: PaxosSetup.Empty.WithZooKeeper(options with { Address = $"127.0.0.1:{port}" }));
        await cluster["a"].ListeningAsync();
        return cluster;
    }
}
