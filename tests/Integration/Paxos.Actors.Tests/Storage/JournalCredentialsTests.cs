using System.Data;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Actor.Setup;
using Microsoft.Extensions.Time.Testing;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;

namespace Paxos.Actors.Tests.Storage;

/// <summary>The credentials of a journal, with a driver that needs the password in its connection string.</summary>
public sealed class JournalCredentialsTests
{
    private const string AtStart = "Server=db;Database=shop;User ID=app;Password=first";

    private readonly FakeTimeProvider time = new();
    private readonly List<string> cleared = [];
    private string? configured = AtStart;

    [Theory]
    [InlineData("Server=db;Database=shop;User ID=app;Password=second", "app", "second", false)]
    [InlineData("PWD='a;b=\"c'; uid=other; database=shop; SERVER=db", "other", "a;b=\"c", false)]
    [InlineData("Server=db;Database=shop;User ID=app;Password=second;Timeout=3", "app", "second", true)]
    [InlineData("Server=db;Database=other;User ID=app;Password=second", "app", "second", true)]
    [InlineData("Server=db;Database=other;User ID=other;Password=second", "app", "first", true)]
    [InlineData("Server=other;Database=shop;User ID=app;Password=second", "app", "first", true)]
    [InlineData("Server=db;Port=1;Database=shop;User ID=app;Password=second", "app", "first", true)]
    [InlineData("Server=db;Database=shop;User ID=other;Password=", "app", "first", false)]
    [InlineData("Server=db;Database=shop;User ID=app;Password='sec", "app", "first", false)]
    [InlineData("postgres://app:second@db/shop", "app", "first", false)]
    [InlineData(" ", "app", "first", false)]
    [InlineData(null, "app", "first", false)]
    public void A_change_gives_only_its_credentials_and_the_rest_is_a_notice_until_it_is_undone(
        string? changed, string user, string password, bool needsRestart)
    {
        var credentials = Credentials();

        configured = changed;
        credentials.TryNewUser((_, _) => { });

        var used = new DbConnectionStringBuilder { ConnectionString = Open(credentials, $"{AtStart};Option=ours") };
        Assert.Equal(["db", "shop", user, password, "ours"], "Server,Database,User ID,Password,Option".Split(',').Select(key => used[key]));
        Assert.Equal(5, used.Count);
        Assert.Equal(needsRestart ? 1 : 0, credentials.Look("shop").Count());
        Assert.All(credentials.Look("shop"), notice => Assert.DoesNotMatch("first|second", notice.Text));
        configured = AtStart;
        credentials.TryNewUser((_, _) => { });
        Assert.Equal(AtStart, Open(credentials));
        Assert.Empty(credentials.Look("shop"));
    }

    [Fact]
    public void Another_user_replaces_the_pool_only_after_a_login_has_succeeded()
    {
        var credentials = Credentials();
        Assert.Equal(AtStart, Open(credentials));

        configured = "Server=db;Database=shop;User ID=other;Password=second";
        Assert.Equal(AtStart, Open(credentials));
        credentials.TryNewUser((user, _) => throw new IOException($"No user {user}."));

        Assert.Equal((AtStart, "app"), (Open(credentials), credentials.User));
        Assert.Empty(cleared);
        Assert.Contains("(No user other)", Assert.Single(credentials.Look("shop")).Text);
        credentials.TryNewUser((user, password) => Assert.Equal(("other", "second"), (user, password)));
        Assert.Contains("=other", Open(credentials));
        Assert.Equal([AtStart], cleared);
        Assert.Empty(credentials.Look("shop"));
    }

    [Theory]
    [InlineData("Host=db", "app", "second", false)]
    [InlineData("Host=db", "other", "first", true)]
    [InlineData("Host=db;Database=''", "other", "first", true)]
    public void Another_user_needs_a_restart_if_the_string_names_no_database(string server, string user, string password, bool needsRestart)
    {
        var start = $"{server};Username=app;Password=first";

        var login = new ConfiguredLogin(start, start, () => $"{server};Username={user};Password=second");

        Assert.Equal(new Login("app", password, needsRestart), login.Current);
    }

    [Fact]
    public void A_configuration_that_is_empty_or_fails_keeps_the_last_password_and_not_the_first()
    {
        var reads = new Queue<string?>([AtStart.Replace("first", "second"), "", "'"]);
        var login = new ConfiguredLogin(AtStart, AtStart, reads.Dequeue);

        Assert.All(Enumerable.Range(0, 4), _ => Assert.Equal(new Login("app", "second"), login.Current));
        Assert.Empty(reads);
    }

    [Theory]
    [InlineData(AtStart + ";Application Name=shop", "second")]
    [InlineData("Server=test;Database=shop;User ID=app;Password=first", "first")]
    public void The_configuration_applies_only_if_the_apps_code_has_kept_its_string(string inUse, string password) =>
        Assert.Equal(password, new ConfiguredLogin(inUse, AtStart, () => AtStart.Replace("first", "second")).Current.Password);

    [Fact]
    public void A_password_that_cannot_be_applied_needs_a_restart()
    {
        var credentials = Credentials(isApplied: false);

        configured = AtStart.Replace("first", "second");

        Assert.Contains("needs a restart", Assert.Single(credentials.Look("shop")).Text);
    }

    [Fact]
    public void The_callback_is_not_called_for_each_write_and_each_password_clears_the_pool_of_the_last()
    {
        var calls = 0;
        var credentials = Credentials(_ => new($"token{++calls}"));
        var first = Open(credentials);

        Assert.All(Enumerable.Range(0, 100), _ => Assert.Equal(first, Open(credentials)));
        Assert.Equal(1, calls);
        Assert.Empty(cleared);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(SpinWait.SpinUntil(() => Open(credentials).EndsWith("token2", StringComparison.Ordinal), Eventually.Bound));
        Assert.Equal([first], cleared);
    }

    [Theory]
    [InlineData("throws", "has thrown IOException: The vault refuses ***")]
    [InlineData("is empty", "has returned no password")]
    [InlineData("hangs", "has not returned within 15 s")]
    [InlineData("blocks", "has not returned within 15 s")]
    public async Task A_failed_callback_leaves_the_last_password_and_is_tried_again(string fault, string says)
    {
        var (calls, entered, never) = (0, new TaskCompletionSource(), new TaskCompletionSource<string>());
        var password = new ExpiringPassword(Call, time);
        Assert.Equal("token1", password.Get(TimeSpan.Zero));

        var failed = password.Renew(TimeSpan.Zero);
        await entered.Task;
        if (fault is "hangs" or "blocks")
            time.Advance(ExpiringPassword.CallTimeout);
        await failed;

        Assert.EndsWith(says, password.Failure);
        Assert.Equal("token1", password.Get(TimeSpan.MaxValue));
        await password.Renew(TimeSpan.Zero);
        Assert.Equal(("token3", null), (password.Get(TimeSpan.MaxValue), password.Failure));
        never.SetResult("late");

        ValueTask<string> Call(CancellationToken _)
        {
            if (++calls != 2)
                return new($"token{calls}");
            entered.SetResult();
            return fault switch
            {
                "throws" => throw new IOException("The vault refuses token1."),
                "hangs" => new(never.Task),
                "blocks" => new(never.Task.Result),
                _ => new(""),
            };
        }
    }

    [Fact]
    public async Task A_login_waits_for_a_slow_callback_and_its_retry_gets_the_same_answer()
    {
        var (calls, entered, slow) = (0, new TaskCompletionSource(), new TaskCompletionSource<string>());
        var password = new ExpiringPassword(_ => ++calls == 1 || !entered.TrySetResult() ? new("expired") : new(slow.Task), time);
        password.Get(TimeSpan.Zero);
        _ = password.Renew(TimeSpan.Zero);
        await entered.Task;
        time.Advance(TimeSpan.FromSeconds(12));

        string? used = null;
        var login = new Thread(() => used = password.Get(TimeSpan.Zero));
        login.Start();
        Assert.True(SpinWait.SpinUntil(() => !login.IsAlive || login.ThreadState.HasFlag(ThreadState.WaitSleepJoin), Eventually.Bound));
        Assert.Equal("expired", password.Get(TimeSpan.Zero, isForLogin: false));
        slow.SetResult("new");
        login.Join();
        time.Advance(TimeSpan.FromSeconds(3));

        Assert.Equal(("new", "new", 2), (used, password.Get(TimeSpan.FromSeconds(1)), calls));
    }

    [Theory]
    [InlineData("SqlServer.2019")]
    [InlineData("Microsoft.Data.SqlClient")]
    public async Task A_callback_is_refused_for_SQL_Server(string provider)
    {
        var system = ActorSystem.Create("app", ActorSystemSetup.Create(new CredentialsSetup { PasswordProvider = _ => new("token") }));
        var plugin = new PluginSection("paxos.journal", PaxosExtension.DefaultConfig().GetConfig("paxos.journal"))
            .With("provider-name", provider);

        var refusal = Record.Exception(() => JournalCredentials.AddTo(plugin, system, isRedirected: false, time));

        await system.Terminate();
        Assert.Contains("Authentication=", Assert.IsType<PaxosConfigurationException>(refusal).Message);
    }

    private JournalCredentials Credentials(Func<CancellationToken, ValueTask<string>>? callback = null, bool isApplied = true) => new(
        new CredentialsSetup { ConfiguredAtStart = AtStart, ReadConfigured = () => configured, PasswordProvider = callback },
        AtStart, isApplied, time);

    private string Open(JournalCredentials credentials, string asked = AtStart)
    {
        using var connection = new PlainConnection(cleared) { ConnectionString = asked };
        credentials.Apply(connection);
        return connection.ConnectionString;
    }

    private sealed class PlainConnection(List<string> cleared) : DbConnection
    {
        [AllowNull]
        public override string ConnectionString { get; set; } = "";

        public override string Database => "";

        public override string DataSource => "";

        public override string ServerVersion => "";

        public override ConnectionState State => ConnectionState.Closed;

        private List<string> Cleared => cleared;

        public static void ClearPool(PlainConnection connection) => connection.Cleared.Add(connection.ConnectionString);

        public override void ChangeDatabase(string databaseName) => throw new NotSupportedException();

        public override void Close() => throw new NotSupportedException();

        public override void Open() => throw new NotSupportedException();

        protected override DbTransaction BeginDbTransaction(IsolationLevel isolationLevel) => throw new NotSupportedException();

        protected override DbCommand CreateDbCommand() => throw new NotSupportedException();
    }
}
