using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Tests.Remoting;
using Paxos.Actors.Transport;
using Paxos.Actors.Users;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Leases;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Tests.Clients;

/// <summary>Apps that are not members call a cluster with users, over TLS.</summary>
public sealed class UsersSpec : IAsyncLifetime, IDisposable
{
    private const string Token = "writer.secret";

    private static readonly byte[] Blue = "blue"u8.ToArray();

    // A call, and the users who may make it.
    private static readonly (string Name, Func<PaxosClient, Task> Call, string Allowed)[] Table =
    [
        ("read", client => client.Registers.ReadAsync("a/x"), "reader writer reader-of-all writer-of-all admin"),
        ("read locally", client => client.Registers.ReadAsync("a/x", Consistency.Local), "reader writer reader-of-all writer-of-all admin"),
        ("read another", client => client.Registers.ReadAsync("ab"), "reader-of-all writer-of-all admin"),
        ("write", client => client.Registers.WriteAsync("a/x", Blue), "writer writer-of-all admin"),
        ("delete", client => client.Registers.DeleteAsync("a/x"), "writer writer-of-all admin"),
        ("write another", client => client.Registers.WriteAsync("ab", Blue), "writer-of-all admin"),
        ("range", client => client.Registers.RangeAsync("a/"), "reader writer reader-of-all writer-of-all admin"),
        ("range of more", client => client.Registers.RangeAsync("a", after: "a/"), "reader-of-all writer-of-all admin"),
        ("watch", client => FirstAsync(client.Registers.WatchAsync("a/", isPrefix: true)), "reader writer reader-of-all writer-of-all admin"),
        ("watch more", client => FirstAsync(client.Registers.WatchAsync("a", isPrefix: true)), "reader-of-all writer-of-all admin"),
        ("transact", client => client.Registers.TransactAsync(new() { Then = [RegisterStep.Put("a/x", Blue)] }), "writer writer-of-all admin"),
        ("read in a transaction", client => client.Registers.TransactAsync(new() { Then = [RegisterStep.Get("a/x")] }), "reader writer reader-of-all writer-of-all admin"),
        ("compare another", client => client.Registers.TransactAsync(new() { If = [RegisterCheck.Absent("a/x"), RegisterCheck.Absent("b")] }), "reader-of-all writer-of-all admin"),
        ("write in the other branch", client => client.Registers.TransactAsync(new() { Else = [RegisterStep.Delete("b")] }), "writer-of-all admin"),
        ("delete a prefix", client => client.Registers.DeletePrefixAsync("a/"), "writer writer-of-all admin"),
        ("delete more", client => client.Registers.DeletePrefixAsync("a"), "writer-of-all admin"),
        ("forget tokens", client => client.Registers.ForgetFencingTokensAsync("a/"), "admin"),
        ("own keys", client => client.Registers.OpenSessionAsync(TimeSpan.FromHours(1)), "writer writer-of-all admin"),
        ("list decisions", client => client.ListDecisionsAsync("a/"), "reader writer reader-of-all writer-of-all admin"),
        ("list more decisions", client => client.ListDecisionsAsync("a", after: "a/"), "reader-of-all writer-of-all admin"),
        ("list leases", client => LeasesOf(client).QueryAsync(LeaseListing.Question(new("lock/", "", 1)), false, default), "reader-of-all writer-of-all admin"),
        ("decide", client => client.DecideAsync("a/x", "blue"), "writer writer-of-all admin"),
        ("wait for a decision", client => client.WaitForDecisionAsync("a/decided"), "reader writer reader-of-all writer-of-all admin"),
        ("retire", client => client.RetireDecisionsAsync("a/old", below: null, force: true), "admin"),
        ("read a decision", client => client.ReadDecisionAsync("b"), "reader-of-all writer-of-all admin"),
        ("read a lease", client => LeasesOf(client).QueryAsync(LeaseMachine.Question("lock/a"), false, default), "reader-of-all writer-of-all admin"),
        ("watch a lease", client => FirstAsync(LeasesOf(client).WatchAsync("lease/lock/a", false, null, default)), "reader-of-all writer-of-all admin"),
        ("read a lease of a/", client => LeasesOf(client).QueryAsync(LeaseMachine.Question("a/lock"), false, default), "reader writer reader-of-all writer-of-all admin"),
        ("watch a lease of a/", client => FirstAsync(LeasesOf(client).WatchAsync("lease/a/lock", false, null, default)), "reader writer reader-of-all writer-of-all admin"),
        ("watch all processes", client => FirstAsync(LeasesOf(client).WatchAsync("process/", true, null, default)), "reader-of-all writer-of-all admin"),
        ("get a lease of a/", client => LeasesOf(client).ApplyAsync(Acquire("a/lock", "table"), null, default), "writer writer-of-all admin"),
        ("get another lease", client => LeasesOf(client).ApplyAsync(Acquire("ab", "table"), null, default), "writer-of-all admin"),
        ("end a lease", client => LeasesOf(client).ApplyAsync(new LeaseCommand.Release(1).Encode(), null, default), "writer writer-of-all admin"),
        ("change a machine", client => client.StateMachine<string, string>("echo").ApplyAsync("x"), "admin"),
        ("ask a machine", client => client.StateMachine<string, string>("echo").QueryAsync("x"), "admin"),
        ("open a session", client => client.StateMachine<string, string>("echo").OpenSessionAsync(TimeSpan.FromMinutes(1)), "admin"),
    ];

    private readonly TlsFiles files = new();
    private readonly int port = FreePorts.Take(1)[0];
    private readonly ConcurrentBag<LogEvent> logged = [];
    private readonly List<ActorSystem> apps = [];
    private ActorSystem system = null!;

    public async Task InitializeAsync()
    {
        var users = new UserDirectory(TimeSpan.FromHours(1), TimeProvider.System);
        var setup = PaxosSetup.Empty.WithMachine("echo", () => new Echo()).WithUsers(users);
        system = ActorSystem.Create("paxos", ActorSystemSetup.Create(setup, BootstrapSetup.Create().WithConfig(Config(files.Settings("a"), port, $$"""
            paxos.node = a
            paxos.members.a.address = "127.0.0.1:{{port}}"
            paxos.bootstrap = on
            paxos.operation-timeout = 20s
            paxos.data-dir = "{{HoconPath.Of(files.PathOf("data"))}}"
            """))));
        Listener.Begin(system, logged);
        await PaxosExtension.For(system).ReadyAsync();
        User[] known =
        [
            new() { Name = "reader", Read = ["a/"] },
            new() { Name = "writer", Write = ["a/"], TokenHash = Users.Token.Hash(Token) },
            new() { Name = "folder", Write = ["a"] },
            new() { Name = "reader-of-all", Read = [""] },
            new() { Name = "writer-of-all", Write = [""] },
        ];
        foreach (var user in known)
            Assert.True(await users.ChangeAsync(new UserChange(user.Name, null, user), default));
    }

    public Task DisposeAsync() => Task.WhenAll(apps.Append(system).Select(each => each.Terminate()));

    public void Dispose() => files.Dispose();

    [Fact]
    [Trait("Tier", "ci")]
    public async Task Only_users_with_the_permission_may_make_a_call()
    {
        await PaxosExtension.For(system).DecideAsync("a/decided", "blue");
        foreach (var user in (string[])["nobody", "reader", "writer", "reader-of-all", "writer-of-all", "admin"])
        {
            var client = Client(files.ClientSettings(user));
            foreach (var (name, call, allowed) in Table)
            {
                if (allowed.Split(' ').Contains(user))
                    await call(client);
                else
                    Assert.True(await RefusalAsync(() => call(client)) is not null, $"{user} may {name}");
            }
        }
    }

    [Fact]
    public async Task A_folder_covers_its_key_and_its_keys_but_not_its_prefix()
    {
        var client = Client(files.ClientSettings("folder"));
        foreach (var (_, call, _) in Table.Where(row => row.Name != "wait for a decision" && row.Allowed.Split(' ').Contains("writer")))
            await call(client);
        foreach (var (name, call, _) in Table.Where(row => !row.Allowed.Split(' ').Contains("writer")))
            Assert.True(await RefusalAsync(() => call(client)) is not null, $"The user may {name}");

        var leases = LeasesOf(client);
        Assert.True((await client.Registers.WriteAsync("a", Blue)).Created);
        await FirstAsync(client.Registers.WatchAsync("a", isPrefix: false));
        var ticket = LeaseAnswer.Decode(await leases.ApplyAsync(Acquire("a", "folder"), null, default)).Ticket;
        Assert.True(TicketState.Decode(await leases.ApplyAsync(new LeaseCommand.Renew([ticket]).Encode(), null, default))[0].IsValid);
        Assert.Contains("for 'a*'", await RefusalAsync(() => leases.QueryAsync(LeaseListing.Question(new("a", "", 1)), false, default)));
        Assert.Contains("for 'a*'", await RefusalAsync(() => FirstAsync(leases.WatchAsync("lease/a", true, null, default))));
    }

    [Fact]
    public async Task A_session_of_the_registers_belongs_to_its_user()
    {
        var (owner, other) = (Client(files.ClientSettings("writer")).Registers, (ReplicatedRegisters)Client(files.ClientSettings("writer-of-all")).Registers);
        await using var session = await owner.OpenSessionAsync(TimeSpan.FromHours(1));
        Assert.Contains("another user", await RefusalAsync(() => other.CloseSessionAsync(session.Id, null, default)));
        Assert.Contains("another user", await RefusalAsync(() => other.TransactAsync(new() { Then = [RegisterStep.Put("a/x", Blue, session: session.Id)] })));
        Assert.True((await owner.PutAsync("a/x", Blue, new() { Session = session.Id })).Created);
    }

    [Fact]
    public async Task A_token_counts_and_not_the_certificate()
    {
        var writer = Client($"{files.ClientSettings("reader")}\npaxos.client.token = {Token}");
        await writer.Registers.WriteAsync("a/x", Blue);
        Assert.Contains("User writer has no permission 'write' for 'b'", await RefusalAsync(() => writer.Registers.WriteAsync("b", Blue)));
        var wrong = Client($"{files.ClientSettings("admin")}\npaxos.client.token = writer.wrong");
        Assert.Contains("The token is wrong", await RefusalAsync(() => wrong.Registers.ReadAsync("a/x")));
    }

    [Fact]
    public async Task A_member_may_do_everything_but_another_node_may_not()
    {
        await Client(files.Settings("a")).Registers.WriteAsync("b", Blue);
        var other = Client(files.Settings("b"));
        Assert.Contains("node b, which is not a member", await RefusalAsync(() => other.Registers.ReadAsync("b")));
    }

    [Fact]
    public async Task Two_users_may_choose_the_same_idempotency_key()
    {
        foreach (var user in (string[])["writer", "writer-of-all"])
            Assert.True((await Client(files.ClientSettings(user)).Registers.WriteAsync($"a/{user}", Blue, idempotencyKey: "order-1")).Created);
    }

    [Fact]
    public async Task A_user_cannot_renew_or_end_the_lease_of_another_prefix()
    {
        var (writer, admin) = (LeasesOf(Client(files.ClientSettings("writer"))), LeasesOf(Client(files.ClientSettings("admin"))));
        var own = LeaseAnswer.Decode(await writer.ApplyAsync(Acquire("a/job", "writer"), null, default)).Ticket;
        var other = LeaseAnswer.Decode(await admin.ApplyAsync(Acquire("b/job", "admin"), null, default)).Ticket;

        var renewed = TicketState.Decode(await writer.ApplyAsync(new LeaseCommand.Renew([own, other]).Encode(), null, default));
        Assert.Equal([true, false], renewed.Select(state => state.IsValid));
        foreach (var ticket in (ulong[])[own, other])
            await writer.ApplyAsync(new LeaseCommand.Release(ticket).Encode(), null, default);

        Assert.Equal("", await HolderAsync("a/job"));
        Assert.Equal("admin", await HolderAsync("b/job"));

        async Task<string> HolderAsync(string lease) =>
            LeaseState.Decode(await admin.QueryAsync(LeaseMachine.Question(lease), false, default)).Owner;
    }

    [Fact]
    public async Task Nobody_changes_the_users_on_this_port()
    {
        var admin = Client(files.ClientSettings("admin"));
        var change = new UserChange("thief", null, new User { Name = "thief", Admin = [""] });
        await Assert.ThrowsAsync<ArgumentException>(() => admin.StateMachine<UserChange, bool>("users").ApplyAsync(change));
    }

    [Fact]
    public async Task An_app_cannot_use_the_name_of_another_or_the_messages_of_nodes()
    {
        var write = new Proto.Call { Id = 1, Decide = new Proto.Decide { Name = "b", Value = "blue" } };
        (string Actor, object Message, string Reason)[] attempts =
        [
            (CallContract.Receptionist, new Calls(new Proto.Calls { Certificate = "client/admin", Items = { write } }), "it sent calls for somebody else than CN=reader"),
            (AkkaTransport.EndpointName, new Decision.Decide("b", "blue"), "it sent a message that is only for nodes"),
        ];
        foreach (var (actor, message, reason) in attempts)
        {
            App(files.ClientSettings("reader")).ActorSelection($"akka.ssl.tcp://paxos@127.0.0.1:{port}/user/{actor}").Tell(message);
            await Eventually.HoldsAsync(
                () => logged.Any(entry => $"{entry.Message}".Contains(reason, StringComparison.Ordinal)),
                () => string.Join('\n', logged));
        }
        Assert.Null(await PaxosExtension.For(system).ReadDecisionAsync("b"));
    }

    private static Value Acquire(string lease, string owner) =>
        new LeaseCommand.Acquire(lease, owner, Process: 1, TimeoutMs: 3_600_000, Waits: false, Note: "").Encode();

    private static IMachineCalls LeasesOf(PaxosClient client) => ((ILeaseSource)client).Leases!;

    private static async Task FirstAsync<T>(IAsyncEnumerable<T> events)
    {
        await using var watch = events.GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
    }

    private static async Task<string?> RefusalAsync(Func<Task> call)
    {
        try
        {
            await call();
            return null;
        }
        catch (NotAppliedException e) when (e.Reason == NotAppliedReason.Forbidden)
        {
            return e.Message;
        }
    }

    private static Config Config(string tls, int port, string more) => ConfigurationFactory.ParseString($$"""
        {{tls}}
        {{more}}
        akka.loglevel = WARNING
        akka.stdout-loglevel = OFF
        akka.log-dead-letters = off
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
        """).WithFallback(PaxosExtension.RemotingConfig()).WithFallback(PaxosExtension.DefaultConfig());

    private PaxosClient Client(string tls) => PaxosClient.For(App(tls));

    private ActorSystem App(string tls)
    {
        var app = ActorSystem.Create(
            "app", Config(tls, 0, $"paxos.client.contacts = [\"127.0.0.1:{port}\"]\npaxos.client.operation-timeout = 30s"));
        apps.Add(app);
        return app;
    }

    private sealed class Echo : StateMachine<string, string>
    {
        public override string Apply(string command, in Protocol.Log.Context context) => command;

        public override string Query(string question) => question;

        public override Action<Stream> Freeze() => _ => { };

        public override void Restore(Stream snapshot)
        {
        }
    }
}
