using System.Collections.Immutable;
using Paxos.Actors.Log;
using Paxos.Actors.Platforms;
using Paxos.Actors.Settings;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Transport;

namespace Paxos.Actors.Users;

/// <summary>
/// The users as this node knows them. A request that proves to be from a known user needs no other node. Other requests share a read of the
/// log, so a flood of wrong tokens causes few reads.
/// </summary>
/// <param name="knownFor">How long the node serves a user without asking the others whether the user was removed.</param>
internal sealed class UserDirectory(TimeSpan knownFor, TimeProvider time)
{
    /// <summary>The shortest time between two reads of the log.</summary>
    public static readonly TimeSpan ReadInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The name of the state machine, and of its group.</summary>
    public const string Group = ServiceGroups.Users;

    private const string AddUser = "An admin adds users and creates tokens with 'paxos users add'.";

    private static readonly TimeSpan CatchUpInterval = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private volatile ImmutableSortedDictionary<string, User> users = UserMachine.Nobody;
    private volatile ImmutableHashSet<string> admins = [];
    private IReplicatedMachine<UserChange, bool>? machine;
    private TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // All changes that were acknowledged before this time are in the users. Null: the node is reading its log again, and meets users who
    // were removed later.
    private long? caughtUpAt;

    // The read that has not begun yet.
    private Task? nextRead;
    private long? lastReadAt;

    public void Open(IReplicatedMachine<UserChange, bool> replicated) => machine = replicated;

    /// <summary>Catches up after each replay of the log, so that the node knows its users in an outage, even if none has come yet.</summary>
    public async Task KeepKnownAsync(CancellationToken ended)
    {
        while (!ended.IsCancellationRequested)
        {
            await Task.Delay(CatchUpInterval, time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            bool isKnown;
            lock (gate)
                isKnown = caughtUpAt is not null;
            if (!isKnown && !ended.IsCancellationRequested)
                await NextRead().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public StateMachine<UserChange, bool> NewMachine()
    {
        lock (gate)
            caughtUpAt = null;
        return new UserMachine(OnChanged);
    }

    /// <summary>Finds out which user has sent a request. If there is none, the refusal tells the client why.</summary>
    /// <param name="token">Null: the request has none, and the certificate counts.</param>
    /// <param name="client">The name in the client's certificate, which the TLS handshake has checked.</param>
    /// <param name="mayBeRemoved">True: a node that is cut off from the others still serves the user.</param>
    public async ValueTask<(User? User, string Refusal)> AuthenticateAsync(
        string? token, string? client, bool mayBeRemoved, CancellationToken ct)
    {
        if (token is not null)
        {
            var owner = Token.UserOf(token) is { } name
                ? await FindAsync(name, user => Token.Proves(token, user), mayBeRemoved, ct).ConfigureAwait(false)
                : null;
            return (owner, $"The token is wrong, or its user was removed. {AddUser}");
        }
        if (client is null)
            return (null, $"This cluster serves only its users. Send a token or use a client certificate. {NodeCertificate.HowToNameUser("NAME")} {AddUser}");
        if (client == User.BuiltIn.Name)
            return (User.BuiltIn, "");
        var found = await FindAsync(client, _ => true, mayBeRemoved, ct).ConfigureAwait(false);
        return (found, $"The certificate is for {client}, but there is no such user. {AddUser}");
    }

    /// <summary>Returns the user of this name who passes the check, or null.</summary>
    /// <inheritdoc cref="AuthenticateAsync"/>
    public async ValueTask<User?> FindAsync(string name, Func<User, bool> check, bool mayBeRemoved, CancellationToken ct)
    {
        if (users.GetValueOrDefault(name) is { } known && check(known) && IsCurrent(mayBeRemoved))
            return known;
        // Another node may have added the user just now.
        var all = await ReadAsync(ct).ConfigureAwait(false);
        return all.GetValueOrDefault(name) is { } found && check(found) ? found : null;
    }

    /// <summary>Returns all users, with every change that was acknowledged before the call.</summary>
    public async Task<ImmutableSortedDictionary<string, User>> ReadAsync(CancellationToken ct)
    {
        await NextRead().WaitAsync(ct).ConfigureAwait(false);
        return users;
    }

    /// <summary>True if this process has ever known the user as an admin of all keys.</summary>
    public bool HasBeenAdmin(string name) => admins.Contains(name);

    /// <summary>True if the user was neither removed nor changed.</summary>
    public bool Holds(User user) => ReferenceEquals(user, User.BuiltIn) || users.GetValueOrDefault(user.Name) == user;

    /// <summary>Returns an authenticated user with the current permissions. Null: the user was removed, or has another token.</summary>
    public User? Current(User user)
    {
        if (Holds(user))
            return user;
        var known = users.GetValueOrDefault(user.Name);
        // A replay of the log passes through permissions that were taken away later.
        lock (gate)
            return caughtUpAt is not null && known?.TokenHash == user.TokenHash ? known : null;
    }

    /// <summary>Runs a call that waits or streams. If its user loses access, it is canceled, and has no result.</summary>
    /// <param name="loss">Is asked after each change of the users. Returns null while the call is permitted.</param>
    public async Task<T> WhilePermittedAsync<T>(Func<CancellationToken, Task<T>> call, Func<Exception?> loss, CancellationToken ct)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var running = call(ending.Token);
        while (true)
        {
            // The signal is read before the users, so that no change is missed.
            var next = Volatile.Read(ref changed).Task;
            if (await LossAfterReplayAsync(loss).ConfigureAwait(false) is { } lost)
            {
                ending.Cancel();
                await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw lost;
            }
            if (running.IsCompleted)
                return await running.ConfigureAwait(false);
            await Task.WhenAny(running, next).ConfigureAwait(false);
        }
    }

    /// <exception cref="ArgumentException">The user is invalid.</exception>
    public async Task<bool> ChangeAsync(
        UserChange change, CancellationToken ct, string? idempotencyKey = null, CallOptions options = default)
    {
        var applied = machine is StateMachineClient<UserChange, bool> client
            ? client.With(options).ApplyAsync(change, idempotencyKey, ct)
            : machine!.ApplyAsync(change, idempotencyKey, ct);
        return await applied.ConfigureAwait(false);
    }

    // A replay of the log passes through old states, which lack the newer users.
    private async ValueTask<Exception?> LossAfterReplayAsync(Func<Exception?> loss)
    {
        if (loss() is not null && !IsCurrent(mayBeRemoved: true))
            await NextRead().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return loss();
    }

    private void OnChanged(ImmutableSortedDictionary<string, User> now)
    {
        admins = admins.Union(now.Values.Where(user => user.May(Access.Admin, "", isPrefix: true)).Select(user => user.Name));
        users = now;
        Interlocked.Exchange(ref changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    private bool IsCurrent(bool mayBeRemoved)
    {
        TimeSpan age;
        lock (gate)
        {
            if (caughtUpAt is not { } at)
                return false;
            age = time.GetElapsedTime(at);
        }
        // The next requests then need not wait for the read.
        if (age > knownFor / 2)
            _ = NextRead();
        return mayBeRemoved || age <= knownFor;
    }

    private Task NextRead()
    {
        lock (gate)
            return nextRead ??= time.Detached(() => Task.Run(ReadLogAsync).MayBeAbandoned());
    }

    private async Task ReadLogAsync()
    {
        if (lastReadAt is { } last && ReadInterval - time.GetElapsedTime(last) is var pause && pause > TimeSpan.Zero)
            await Task.Delay(pause, time).ConfigureAwait(false);
        long now;
        lock (gate)
        {
            nextRead = null;
            now = time.GetTimestamp();
            lastReadAt = now;
        }
        await machine!.QueryAsync((UserMachine _) =>
        {
            lock (gate)
                caughtUpAt = now;
            return true;
        }).ConfigureAwait(false);
    }
}
