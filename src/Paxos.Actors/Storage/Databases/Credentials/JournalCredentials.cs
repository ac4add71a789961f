using System.Data.Common;
using Akka.Actor;
using LinqToDB;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Storage;

/// <summary>Gives the current user and password to each connection of the plugin and of the checks. Any thread may use it.</summary>
/// <remarks>
/// Invariant: nothing else in a connection string changes, and each string has one pool with connections. A driver keeps a pool for each
/// string that it has seen. So the password stays out of the string if the driver can ask for it, and any other change clears the old pool.
/// Another user replaces the working one only after a login has succeeded.
/// </remarks>
internal sealed class JournalCredentials
{
    // How old the callback's password may be at a login. Without a pool, each write logs in.
    private static readonly TimeSpan MaxAgeAtLogin = TimeSpan.FromSeconds(1);

    // The same for a password in the string, which each write needs. The node renews it this often, so that a login rarely waits.
    private static readonly TimeSpan MaxAgeInString = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private readonly ConfiguredLogin configured;
    private readonly Login first;
    private readonly ExpiringPassword? expiring;
    private readonly bool isApplied;

    // The key is the connection string that the plugin or a check has asked for.
    private readonly Dictionary<string, Pool> pools = new(StringComparer.Ordinal);

    private Login accepted;

    // Why the configured user is not in use, or null.
    private volatile string? refusal;

    /// <param name="isApplied">False if the node cannot change the plugin's connections. Each change then needs a restart.</param>
    public JournalCredentials(CredentialsSetup setup, string connectionString, bool isApplied, TimeProvider time)
    {
        configured = new ConfiguredLogin(connectionString, setup.ConfiguredAtStart, setup.ReadConfigured);
        accepted = first = new ConfiguredLogin(connectionString, atStart: null, read: null).Current;
        expiring = isApplied && setup.PasswordProvider is { } callback ? new ExpiringPassword(callback, time) : null;
        this.isApplied = isApplied && (configured.IsFollowed || expiring is not null);
    }

    /// <summary>The user of the next connection.</summary>
    public string? User => (isApplied ? Accepted : first).User;

    private Login Accepted
    {
        get
        {
            lock (gate)
                return configured.Current is var login && login.User == accepted.User ? accepted = login : accepted;
        }
    }

    /// <summary>Returns the plugin's settings with the credentials of the app's <see cref="CredentialsSetup"/>, if it has one.</summary>
    /// <param name="isRedirected">True if the plugin takes its connection from the app's DataOptions.</param>
    /// <exception cref="PaxosConfigurationException">The plugin cannot use the app's callback.</exception>
    public static PluginSection AddTo(PluginSection plugin, ActorSystem system, bool isRedirected, TimeProvider time)
    {
        if (system.Settings.Setup.Get<CredentialsSetup>() is not { HasValue: true, Value: var setup })
            return plugin;
        var hasLogin = Drivers.DialectOf(plugin.Provider) != Dialect.Sqlite;
        var isApplied = hasLogin && !isRedirected && plugin.WithByteCheck().Is<SqlJournal>();
        if (hasLogin && !isApplied && setup.PasswordProvider is not null)
        {
            var cause = isRedirected ? $"the app's DataOptions replace the connection of {plugin.Path}" : $"{plugin.Path}.class is changed";
            throw new PaxosConfigurationException($"The option Database.PasswordProvider cannot be used, because {cause}. Remove one.");
        }
        if (setup.PasswordProvider is not null && Drivers.IsSqlServer(plugin.Provider))
        {
            throw new PaxosConfigurationException(
                "The option Database.PasswordProvider cannot be used with SQL Server, whose driver takes no access token as a password. "
                + "Remove it, and let the driver get the token, for example with Authentication=Active Directory Default in the connection "
                + "string. For a password that changes, change the option Database:ConnectionString.");
        }
        var credentials = setup.InUse = new JournalCredentials(setup, plugin.ConnectionString, isApplied, time);
        return (credentials.isApplied ? plugin.With(SqlJournal.CredentialsSetting, "on") : plugin) with { Credentials = credentials };
    }

    /// <summary>Returns options whose connections take the current credentials, whatever their connection string is.</summary>
    public DataOptions AddTo(DataOptions options) => isApplied ? options.UseBeforeConnectionOpened(Apply) : options;

    /// <summary>Gives the credentials to a connection that is about to be opened.</summary>
    /// <exception cref="DbException">The app's callback has never returned a password.</exception>
    public void Apply(DbConnection closed)
    {
        var (pool, login) = (PoolOf(closed), Accepted);
        var asksAtLogin = pool.AskAtLogin is not null && (expiring is not null || login.Password is not null);
        // A driver would hide the reason behind a message of its own, and would count the wait against its timeout.
        if (expiring is not null && (!expiring.IsKnown || pool.AlwaysLogsIn))
            _ = expiring.Get(MaxAgeAtLogin);
        var (current, old) = pool.SwitchTo(
            login.User, asksAtLogin ? null : expiring?.Get(MaxAgeInString, isForLogin: false) ?? login.Password);
        if (old is not null)
            Clear(closed, old);
        closed.ConnectionString = current;
        if (asksAtLogin)
            pool.AskAtLogin!(closed);
    }

    /// <summary>If the configuration names another user, tries that one, and takes it if it works. One thread at a time calls it.</summary>
    /// <param name="logIn">Gets the user and the password. It throws if they do not work.</param>
    public void TryNewUser(Action<string?, string?> logIn)
    {
        try
        {
            if (isApplied && configured.Current is var login && login.User != Accepted.User)
            {
                logIn(login.User, expiring?.Get(MaxAgeAtLogin) ?? login.Password);
                lock (gate)
                    accepted = login;
            }
            refusal = null;
        }
        catch (Exception e)
        {
            // Each driver has its own exceptions.
            refusal = e.Message.ReplaceLineEndings(" ").TrimEnd('.');
        }
    }

    /// <summary>Drops the pooled connections after a failure, whose cause may also be an expired password.</summary>
    public void ClearPool(DbConnection closed)
    {
        _ = expiring?.Renew(MaxAgeAtLogin);
        Clear(closed, PoolOf(closed).Current);
    }

    /// <summary>Returns what the operator should know. It also renews the password, and sooner after a failure.</summary>
    public IEnumerable<Notice> Look(string journal)
    {
        _ = expiring?.Renew(expiring.Failure is null ? MaxAgeInString : MaxAgeAtLogin);
        if (configured.Current is var login && (login.NeedsRestart || (!isApplied && login != first)))
        {
            yield return new Notice(
                "ChangedConnection",
                "The option Database:ConnectionString has a change that needs a restart, because it may lead to another database. The "
                + $"node still uses the journal {journal}. Undo the change, or restart the node.")
            {
                WhenCleared = "The option Database:ConnectionString needs no restart any more.",
            };
        }
        if (refusal is { } cause)
        {
            yield return new Notice(
                "RefusedUser",
                $"The new user in the option Database:ConnectionString cannot use the journal {journal} ({cause}). The node keeps the "
                + $"user {User}, and retries. Correct the option, or the user's password and rights.")
            {
                WhenCleared = $"The journal {journal} uses the user of the option Database:ConnectionString.",
            };
        }
        if (expiring?.Failure is { } failure)
        {
            yield return new Notice(
                "NoPassword",
                $"The journal {journal} gets no current password ({failure}). The node retries. Without a valid password, it cannot open "
                + "a connection, and may be unable to vote. Check the source of the password.")
            {
                WhenCleared = $"The journal {journal} gets its password again.",
            };
        }
    }

    private static void Clear(DbConnection closed, string connectionString)
    {
        closed.ConnectionString = connectionString;
        DriverHooks.ClearPool(closed);
    }

    private string? PasswordAtLogin() => expiring?.Get(MaxAgeAtLogin) ?? Accepted.Password;

    private Pool PoolOf(DbConnection closed)
    {
        var asked = closed.ConnectionString;
        lock (gate)
        {
            if (pools.TryGetValue(asked, out var pool))
                return pool;
            var text = ConnectionText.Parse(asked);
            var askAtLogin = text is null ? null : DriverHooks.AskAtLogin(closed.GetType(), PasswordAtLogin);
            return pools[asked] = new Pool(asked, text) { AskAtLogin = askAtLogin };
        }
    }

    private sealed class Pool(string asked, ConnectionText? text)
    {
        private readonly Lock gate = new();

        // Null until the first connection.
        private (string? User, string? Password)? credentials;

        public required Action<DbConnection>? AskAtLogin { get; init; }

        public bool AlwaysLogsIn { get; } = text is { IsPooled: false };

        /// <summary>The connection string by which the driver knows the pool.</summary>
        public string Current { get => Volatile.Read(ref field); private set; } = asked;

        /// <summary>Returns the string with these credentials, and the one that it replaces, if any.</summary>
        public (string Current, string? Old) SwitchTo(string? user, string? password)
        {
            lock (gate)
            {
                if (text is null || credentials == (user, password))
                    return (Current, null);
                var old = credentials is null ? null : Current;
                (credentials, Current) = ((user, password), text.With(user, password));
                return (Current, old);
            }
        }
    }
}
